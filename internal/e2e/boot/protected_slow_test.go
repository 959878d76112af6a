//go:build boot && slow

package boot

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/node/seed"
	nodeslot "github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/operate/attestation"
	"github.com/strongroom/strongroom/internal/operate/firmware"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// TestProtectedNode follows one machine with Secure Boot, encrypted data, unsealing by its TPM, and two slots. Each step
// depends on those before it.
func TestProtectedNode(t *testing.T) {
	t.Parallel()
	m := newProtectedMachine(t)
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"the first boot outlasts an outage", m.bootFirst},
		{"an announced change of db and a power cut need nobody", m.bootWithAnnouncedChange},
		{"an image that hangs falls back", m.fallBack},
		{"an image with a new certificate becomes permanent", m.upgrade},
		{"an added kernel argument keeps the data locked", m.bootWithArgument},
		{"the recovery key repairs an unannounced change of db", m.bootWithUnannouncedChange},
	} {
		if !t.Run(step.name, step.run) {
			return
		}
	}
}

const keptPolicy = `path "kept" { capabilities = ["read"] }`

// bootFirst creates the partitions, although a server that node.hcl refers to refuses its requests at first.
func (m *protectedMachine) bootFirst(t *testing.T) {
	node := m.bootDuringOutage(t)
	requireAttested(t, node, m.first)
	m.id = m.admin.survey(t).Result.NodeID
	m.unlocker.Person.LearnTPM(t.Context(), m.admin.nodes[0])

	made, err := vaultOf(t, node).Sys().InitWithContext(t.Context(), &vault.InitRequest{SecretShares: 3, SecretThreshold: 2})
	must.NoError(t, err)
	m.shares = made.KeysB64[:2]
	m.token = made.RootToken
	policy := attestation.Policy{Images: []measure.Statement{measurementsOf(m.first)}}
	m.giveShares(t, node, func(u *holder.Unsealer) { u.Enrols = &policy })
	m.requireReadyToUnseal(t)
	must.NoError(t, m.server(t, node).PutPolicyWithContext(t.Context(), "kept", keptPolicy))
	m.sizes = filesystemSizes(t, node)

	m.changeCredentials(t)
	m.announce(t, binding.Change{})
	requireConsole(t, node, "the seed's secrets have moved to the encrypted store")
	requireUndisturbed(t, node)
	must.NoError(t, node.Kill())
}

// bootWithAnnouncedChange has the next certificate in db, and a larger disk. It ends with the reboot for a trial.
func (m *protectedMachine) bootWithAnnouncedChange(t *testing.T) {
	m.allow(m.nextSigner)
	enlarge(t, m.machine.Disk)
	node := m.bootDuringOutage(t)
	m.awaitUnsealed(t, node)
	m.awaitBoundAnew(t, node)
	forbidConsole(t, node, "shares do not follow")
	m.requireReadyToUnseal(t)
	m.requireChangedCredentials(t)
	requireDataGrown(t, node, m.sizes)
	m.activate(t, node, m.hanging)
}

var fellBackSeries = regexp.MustCompile(`hostcheck_check_status\{.*check="upgrade-not-fallen-back".*status="fail".*\} 1`)

// fallBack ends with the reboot for the next trial.
func (m *protectedMachine) fallBack(t *testing.T) {
	const reason = "the gate did not run before the deadline"
	requireReset(t, m.start(t, m.machine), "the trial has failed")

	node := m.start(t, m.machine)
	document := awaitOpenData(t, node)
	requireOutcome(t, document, control.Fail, "upgrade-not-fallen-back")
	requireConsole(t, node, "the upgrade to strongroom 1.1.0", reason)
	if !fellBackSeries.Match(must.Get(node.Metrics(t.Context()))) {
		t.Error("the metrics do not show the fallback")
	}
	m.awaitUnsealed(t, node)
	if err := <-m.activation; !strings.Contains(fmt.Sprint(err), reason) {
		t.Errorf("the operator sees %v, want %q", err, reason)
	}
	m.requireRefusedImage(t, m.hanging, "has failed on this node")

	m.requireRefusedImage(t, m.next, "nobody has announced")
	m.announce(t, binding.Change{Next: must.Get(firmware.KernelOf(measurementsOf(m.next)))})
	m.activate(t, node, m.next)
}

// upgrade boots the trial with credentials in SMBIOS. They have no effect, except that the key holders are needed.
func (m *protectedMachine) upgrade(t *testing.T) {
	config := m.machine
	config.Credentials = bySMBIOS(map[string][]byte{ // Each would close the gate if it had an effect.
		"tmpfiles.extra": []byte("f " + node.ResetPath + "\n"),
		seed.Config:      []byte("{"),
	})
	node := m.start(t, config)
	awaitOpenData(t, node)
	awaitConsole(t, node, "an operator has reached the node: this image is now permanent", "SMBIOS tables contain credentials")
	if seal := must.Get(vaultOf(t, node).Sys().SealStatusWithContext(t.Context())); !seal.Sealed || seal.Progress > 0 {
		t.Fatalf("got %+v, want a sealed server without a share", seal)
	}
	m.giveShares(t, node, func(u *holder.Unsealer) { u.AcceptChanged = true }) // They last saw the node with the first db.
	must.NoError(t, <-m.activation)
	awaitReport(t, node, "the fallback is over", func(d *report.Document) bool {
		return controlOf(t, d, "upgrade-not-fallen-back").Outcome == control.Pass
	})
	m.awaitBoundAnew(t, node)
	requireAttested(t, node, m.next)

	hash := manifestOf(t, m.next).RootHash
	if s := m.admin.survey(t).Result; s.NodeID != m.id || s.Slots.Running != hash || len(s.Slots.Failed) != 1 {
		t.Errorf("the node had the id %s, and now is %+v with the slots %+v", m.id, s, s.Slots)
	}
	if got, err := m.server(t, node).GetPolicyWithContext(t.Context(), "kept"); got != keptPolicy {
		t.Errorf("the data of the first boot: got %q, %v", got, err)
	}
	m.requireChangedCredentials(t)
	powerOff(t, node)

	disk := raw(t, m.machine.Disk)
	requireEntries(t, disk, "2"+nodeslot.FirstEntry(hash)[1:])
	m.secrets().forbidInFile(t, cut(t, disk, "strongroom-seed"))
	m.secrets().forbidInFile(t, cut(t, disk, "strongroom-var"))
}

// bootWithArgument adds a kernel argument by SMBIOS, which works in spite of Secure Boot. Only PCR 12 shows it.
func (m *protectedMachine) bootWithArgument(t *testing.T) {
	before := cut(t, raw(t, m.machine.Disk), "strongroom-vault")
	config := m.machine
	config.OEMStrings = []string{"io.systemd.stub.kernel-cmdline-extra=strongroom.test=1"}
	node := m.start(t, config)
	requireLockedData(t, node)
	requireConsole(t, node, "seed found", "cannot read or verify these credentials")
	if state := m.admin.survey(t).Result.Credentials; !slices.Equal(state.Ignored, sentNames) {
		t.Errorf("the locked node reports the credentials %+v", state)
	}
	turnOff(t, node)
	if err := run(t.Context(), "cmp", before, cut(t, raw(t, m.machine.Disk), "strongroom-vault")); err != nil {
		t.Errorf("the locked node has changed its data partition: %v", err)
	}
}

func (m *protectedMachine) bootWithUnannouncedChange(t *testing.T) {
	m.allow(newSigner(t))
	node := m.start(t, m.machine)
	requireLockedData(t, node)
	locked := m.target(t)
	if findings := fmt.Sprint(locked.Status.Findings(time.Now())); !strings.Contains(findings, "node firmware unlock") {
		t.Errorf("the findings are %s", findings)
	}
	must.NoError(t, m.unlocker.Prepare(t.Context(), locked))
	_, err := m.unlocker.Unlock(t.Context(), locked, func(sentence string) { t.Log(sentence) })
	must.NoError(t, err)
	requireUndisturbed(t, node)
	turnOff(t, node)
	requireRecoveryKey(t, raw(t, m.machine.Disk), m.recipient)
}
