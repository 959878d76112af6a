//go:build boot && slow

package boot

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/image/statement"
	nodeslot "github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/slotimage"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

// TestUpgradeInPlace follows one machine with Secure Boot and TPM-bound data through three upgrades that fall back, one
// that succeeds, and two power cuts.
func TestUpgradeInPlace(t *testing.T) {
	t.Parallel()
	const units = "/usr/lib/systemd/system/"
	// The deadline of the first image passes during each of its boots, and must have no effect.
	first := signedSlotImage(t, "1.0.0", "20s")
	failing := signedSlotImage(t, "1.1.0", "10m", overlay.File("/etc/sysctl.d/zz-local.conf", "kernel.sysrq=1\n"))
	hanging := signedSlotImage(t, "1.2.0", "150s",
		overlay.File(units+"hang.service", "[Unit]\nDefaultDependencies=no\nBefore=sysinit.target\n[Service]\nType=oneshot\nExecStart=/usr/bin/sleep infinity\n"),
		overlay.Symlink(units+"sysinit.target.wants/hang.service", "../hang.service"))
	cutOff := slotRecipe("1.3.0", "8m") // Its boot waits two minutes for the network.
	cutOff.controls = withoutNetworkCard
	unreachable := bakeSigned(t, cutOff)
	older := signedSlotImage(t, "0.9.0", "10m")
	m := newSlotMachine(t, first)

	t.Log("the initrd of a trial fails")
	requireReset(t, start(t, qemu.Config{Disk: withRootlessTrial(t, m.config.Disk, first), UUID: qemu.NewUUID()}), "after a failure of the initrd")

	t.Log("the first boot, and a power cut while an image is staged")
	opened(t, "the first boot", verdictOf(t, m.boot()))
	requireAttested(t, m.node, first)
	awaitShown(t, m.node, bootTimeout, seedMoved)
	id, unseal := m.survey().NodeID, m.initialise()
	cutting := m.runner
	cutting.Progress = func(_ *nodeclient.Node, sentence string) {
		if t.Log(sentence); strings.Contains(sentence, "reading") {
			_ = m.node.Kill() // The result of Stage shows whether it has worked.
		}
	}
	if c := cutting.Stage(t.Context(), m.member(), m.upgradeTo(failing)); c.Err == nil {
		t.Fatal("the image was staged before the power was cut")
	}
	if opened(t, "after the power cut", verdictOf(t, m.boot())); m.survey().Slots.Staged != nil {
		t.Fatal("the node has an image staged that it has not verified")
	}

	t.Log("a control of the new image fails")
	outcome := m.activate(m.upgradeTo(failing))
	requireOnlyFailure(t, verdictOf(t, m.boot()), "kernel-keys-restricted")
	requireVaultDown(t, m.node)
	requireReset(t, m.node, "this image is on trial", "the trial has failed")
	m.requireFallback(outcome, "1.1.0", "the gate failed: kernel-keys-restricted (fail)")
	if c := m.runner.Check(t.Context(), m.member(), m.upgradeTo(failing)); c.Err == nil || !strings.Contains(c.Err.Error(), "has failed on this node") {
		t.Errorf("the bad image is offered again: %v", c.Err)
	}

	t.Log("the boot of the new image hangs")
	outcome = m.activate(m.upgradeTo(hanging))
	requireReset(t, m.boot(), "the trial has failed")
	m.requireFallback(outcome, "1.2.0", "the gate did not run before the deadline")

	t.Log("the new image passes its gate, but has no network")
	outcome = m.activate(m.upgradeTo(unreachable))
	requireReset(t, m.boot(), "becomes permanent when an operator reaches the node", "the trial has failed")
	m.requireFallback(outcome, "1.3.0", "the gate passed, but no operator reached the node")

	t.Log("the operator insists on an older image, and the power is cut as soon as it is permanent")
	upgrade := m.upgradeTo(older)
	upgrade.Older = true
	outcome = m.activate(upgrade)
	awaitShown(t, m.boot(), bootTimeout, "an operator has reached the node: this image is now permanent")
	requireUndisturbed(t, m.node, "vault")
	if err := m.node.Kill(); err != nil {
		t.Fatal(err)
	}
	document := verdictOf(t, m.boot())
	opened(t, "after the upgrade", document)
	requireOutcome(t, document, "upgrade-not-fallen-back", control.Pass)
	requireAttested(t, m.node, older)
	if err := <-outcome; err != nil {
		t.Error(err)
	}
	if s := m.survey(); s.NodeID != id || s.Slots.Running != rootHashOf(t, older) || len(s.Slots.Failed) != 3 {
		t.Errorf("the node had the id %s, and now is %+v with the slots %+v", id, s, s.Slots)
	}
	unseal()
	powerOff(t, m.node)
	requireUndisturbed(t, m.node, "vault")
	requireEntries(t, m.config.Disk, "2"+nodeslot.FirstEntry(rootHashOf(t, older))[1:])
}

// withoutNetworkCard is a site control that passes the gate, and keeps the kernel from loading the card's driver.
const withoutNetworkCard = `family: site
controls:
  - id: site-no-virtio-net
    title: The driver virtio_net is not loaded
    severity: must
    stage: boot
    guide: [E4]
    rationale: Somebody has taken the driver for unused.
    fix: bake the image again
    resources:
      - kernel_argument: {name: module_blacklist, value: virtio_net}
`

// slotRecipe describes an image with two slots and encrypted data.
func slotRecipe(version, timeout string) recipe {
	return recipe{
		name: "slots-" + version, version: version, slotSize: testSlotSize,
		parameters: map[string]string{"data_encryption": "tpm", "trial_timeout": timeout, "seed_keys": seedKeys},
	}
}

func signedSlotImage(t *testing.T, version, timeout string, drift ...overlay.Fragment) string {
	t.Helper()
	r := slotRecipe(version, timeout)
	r.drift = drift
	return bakeSigned(t, r)
}

// bakeSigned bakes an image, signs its statement, and returns its directory.
func bakeSigned(t *testing.T, r recipe) string {
	t.Helper()
	dir := filepath.Join(workDir, r.name)
	if r.drift == nil {
		bakeAndInspect(t, r)
	} else if err := bake(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	keys, err := bakery()
	// A statement requires the report that the builder writes.
	if err = errors.Join(err, os.WriteFile(filepath.Join(dir, statement.ReportName), []byte("{}"), 0o644)); err != nil {
		t.Fatal(err)
	}
	stated, err := statement.Describe(t.Context(), dir, statement.Facts{Baseline: strings.Repeat("0", 64), Time: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	envelope, err := statement.Sign(t.Context(), stated, keys.baseline)
	if err = errors.Join(err, os.WriteFile(filepath.Join(dir, statement.FileName), envelope, 0o644)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// slotMachine is a machine that the test switches on for each boot, and an admin of its operator's API.
type slotMachine struct {
	t         *testing.T
	config    imagelab.NodeConfig
	authority *imagelab.Authority
	recipient *age.X25519Identity // of the recovery key
	node      *imagelab.Node      // of the latest boot
	api       []*nodeclient.Node
	runner    nodeops.Runner
}

func newSlotMachine(t *testing.T, dir string) *slotMachine {
	t.Helper()
	cable, lease := newSegment(t)
	access := newAccess(t, cable, lease)
	tpm, err := qemu.NewTPM(t.TempDir())
	must.NoError(t, err)
	recipient, err := agekey.Generate()
	must.NoError(t, err)
	a := adminWith(t, access)
	a.Wait = 4 * bootTimeout
	return &slotMachine{t: t, authority: access.Authority, recipient: recipient, api: a.nodes, runner: a.Runner, config: imagelab.NodeConfig{
		Config: qemu.Config{
			Disk:    newDisk(t, withSeed(t, filepath.Join(dir, "disk.raw"), access.Operators.CA)),
			Network: cable, UUID: qemu.NewUUID(), TPM: tpm, SecureBoot: enrolled(t, dir),
		},
		Blocks: []string{vmcluster.OperatorBlock(), fmt.Sprintf("recovery {\n  recipients = [%q]\n  deliver_to = [\"node\"]\n}\n", recipient.Recipient())},
	}}
}

func (m *slotMachine) boot() *imagelab.Node {
	m.t.Helper()
	m.node = supervised(m.t, m.config, func(config imagelab.NodeConfig) (*imagelab.Node, error) {
		return imagelab.StartNode(m.t.Context(), m.authority, config)
	})
	return m.node
}

func (m *slotMachine) member() (member nodeops.Member) {
	m.t.Helper()
	eventually.Succeeds(m.t, "the operator's API answers", 2*time.Minute, func() error {
		member = nodeops.SurveyAll(m.t.Context(), m.api, messages.SurveyParameters{})[0]
		return member.Err
	})
	return member
}

func (m *slotMachine) survey() messages.Survey { return m.member().Result }

// initialise writes a policy to a new server. The function that it returns unseals the server and reads the policy.
func (m *slotMachine) initialise() func() {
	t := m.t
	const policy = `path "kept" { capabilities = ["read"] }`
	keys, err := vaultOf(t, m.node).Sys().InitWithContext(t.Context(), &vault.InitRequest{SecretShares: 1, SecretThreshold: 1})
	if err != nil {
		t.Fatal(err)
	}
	unseal := func() *vault.Sys {
		ctx, cancel := context.WithTimeout(t.Context(), loadTimeout)
		defer cancel()
		server := vaultOf(t, m.node)
		server.SetToken(keys.RootToken)
		if _, err := server.Sys().UnsealWithContext(ctx, keys.Keys[0]); err != nil {
			t.Fatal(err)
		}
		awaitActive(t, ctx, server)
		return server.Sys()
	}
	if err := unseal().PutPolicyWithContext(t.Context(), "kept", policy); err != nil {
		t.Fatal(err)
	}
	return func() {
		if got, err := unseal().GetPolicyWithContext(t.Context(), "kept"); err != nil || got != policy {
			t.Errorf("the data of the first boot: got %q, %v", got, err)
		}
	}
}

func (m *slotMachine) upgradeTo(dir string) nodeops.Upgrade {
	m.t.Helper()
	parts, disk, err := slotimage.Open(dir)
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() { disk.Close() })
	return nodeops.Upgrade{Image: parts, RiskQuorum: true}
}

// activate stages an image, and returns when the node has rebooted for its trial. The channel gets the outcome that
// the operator sees.
func (m *slotMachine) activate(u nodeops.Upgrade) <-chan error {
	m.t.Helper()
	started := time.Now()
	requireChanged(m.t, m.runner.Stage(m.t.Context(), m.member(), u))
	m.t.Logf("staged in %.0f s", time.Since(started).Seconds())
	outcome := make(chan error, 1)
	quiet := m.runner
	quiet.Progress = func(*nodeclient.Node, string) {} // It may outlive a test that fails.
	go func() {
		changes, err := quiet.Activate(m.t.Context(), m.api, u)
		for _, c := range changes {
			err = errors.Join(err, c.Err)
		}
		outcome <- err
	}()
	select {
	case err := <-outcome:
		m.t.Fatalf("the node has not rebooted: %v", err)
	case <-m.node.Done():
	}
	requireUndisturbed(m.t, m.node, "vault")
	requireReset(m.t, m.node)
	return outcome
}

var fellBackSeries = regexp.MustCompile(`hostcheck_check_status\{.*check="upgrade-not-fallen-back".*status="fail".*\} 1`)

// requireFallback boots the machine, which must serve with its first image and report the failure in every way.
func (m *slotMachine) requireFallback(outcome <-chan error, version, reason string) {
	t := m.t
	t.Helper()
	document := verdictOf(t, m.boot())
	opened(t, "after the trial of "+version, document)
	requireOutcome(t, document, "upgrade-not-fallen-back", control.Fail)
	requireConsole(t, m.node, "the upgrade to strongroom "+version, reason)
	if metrics, err := m.node.Metrics(t.Context()); err != nil || !fellBackSeries.Match(metrics) {
		t.Errorf("the metrics do not show the fallback: %v", err)
	}
	if err := <-outcome; err == nil || !strings.Contains(hints.Render(err), reason) {
		t.Errorf("the operator sees %v, want %q", err, reason)
	}
}
