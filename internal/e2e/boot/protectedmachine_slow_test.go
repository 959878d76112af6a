//go:build boot && slow

package boot

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"
	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/image/secureboot/secureboottest"
	"github.com/strongroom/strongroom/internal/image/statement"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/operate/attestation"
	"github.com/strongroom/strongroom/internal/operate/firmware"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/slotimage"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// protectedMachine is the machine of [TestProtectedNode], and what its people have. It gets nothing through SMBIOS. Its
// node.hcl and its certificate are on a volume of their own, so that the node can report while its data is locked.
type protectedMachine struct {
	site
	ctx                  context.Context // of the whole test
	machine              qemu.Config
	first, hanging, next string // the directories of its images
	nextSigner           secureboot.Identity
	serverIsAway         atomic.Bool
	admin                admin
	recipient            *age.X25519Identity // of the recovery key
	unlocker             firmware.Unlocker

	// What one step leaves for later ones.
	id         string
	shares     []string // as many as the threshold
	token      string
	sizes      map[string]float64
	activation chan error // gets the outcome that the operator sees
}

const (
	seedSecret = "a token that came with the seed"
	sentSecret = "a-token-that-an-admin-has-sent"
)

func newProtectedMachine(t *testing.T) *protectedMachine {
	m := &protectedMachine{site: newSite(t), ctx: t.Context(), nextSigner: newSigner(t), recipient: must.Get(agekey.Generate())}
	m.bakeImages(t)
	m.admin = m.newAdmin(t)
	m.admin.Wait = 4 * bootTimeout
	m.unlocker = firmware.Unlocker{
		Person:     holder.Offline(keyshares.Folder(t.TempDir()), nil, func(sentence string) { t.Log(sentence) }),
		Policy:     attestation.Policy{Images: []measure.Statement{measurementsOf(m.first), measurementsOf(m.next)}},
		Identities: func() ([]age.Identity, error) { return []age.Identity{m.recipient}, nil },
	}
	serve(t, m.segment, m.authority, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if m.serverIsAway.Load() {
			http.NotFound(w, r)
			return
		}
		_, _ = w.Write(m.authority.CA())
	}))

	recovery := fmt.Sprintf("recovery {\n  recipients = [%q]\n  deliver_to = [\"node\"]\n}\n", m.recipient.Recipient())
	const logs = "logs {\n  receiver = \"https://host.lab:19532\"\n  ca = \"https://host.lab:8443/ca.pem\"\n}\n" // The receiver never responds.
	onDisk := map[string][]byte{node.CredentialOperatorCA: m.operators.CA, imagelab.SealToken: []byte(seedSecret)}
	m.machine = qemu.Config{
		Disk:  newDisk(t, withSeed(t, filepath.Join(m.first, "disk.raw"), onDisk)),
		Extra: []*qemu.Disk{newDisk(t, writeSeed(t, m.files(operatorBlock, recovery, logs), seedKey))},
		TPM:   must.Get(qemu.NewTPM(t.TempDir())), SecureBoot: enrolled(t, m.first),
	}
	return m
}

func (m *protectedMachine) bakeImages(t *testing.T) {
	signer := newSigner(t)
	// The deadline of the first image passes during each of its boots, and must have no effect.
	m.first = bakeProtected(t, "1.0.0", "20s", signer)
	requireInspected(t, m.first, slotChecks...)
	m.hanging = bakeProtected(t, "1.1.0", "150s", signer,
		overlay.File(unitDir+"hang.service", "[Unit]\nDefaultDependencies=no\nBefore=sysinit.target\n[Service]\nType=oneshot\nExecStart=/usr/bin/sleep infinity\n"),
		overlay.Symlink(unitDir+"sysinit.target.wants/hang.service", "../hang.service"))
	m.next = bakeProtected(t, "1.2.0", "20m", m.nextSigner)
}

// newSigner returns a new key, whose certificate has the same name as all others, as a renewed one has.
func newSigner(t *testing.T) secureboot.Identity {
	key := secureboottest.Key(t, 2048)
	return must.Get(secureboot.New(key, secureboottest.Certificate(t, key)))
}

// bakeProtected bakes an image with every protection, signs its statement, and returns its directory.
func bakeProtected(t *testing.T, version, trialTimeout string, signer secureboot.Identity, files ...overlay.Fragment) string {
	t.Helper()
	dir := baked(t, recipe{
		name: "protected-" + version, version: version, slotSize: slotSize, secureBoot: &signer, drift: files,
		parameters: map[string]string{
			"secure_boot": "on", "data_encryption": "tpm", baseline.SelfUnseal: "tpm", "seed_keys": seedKeys,
			"trial_timeout": trialTimeout, "log_shipping": "journal-upload",
		},
	})
	// A statement requires the report that the builder writes.
	must.NoError(t, os.WriteFile(filepath.Join(dir, statement.ReportName), []byte("{}"), 0o644))
	stated := must.Get(statement.Describe(t.Context(), dir, statement.Facts{Baseline: strings.Repeat("0", 64), Time: time.Now()}))
	envelope := must.Get(statement.Sign(t.Context(), stated, must.Get(bakery()).baseline))
	must.NoError(t, os.WriteFile(filepath.Join(dir, statement.FileName), envelope, 0o644))
	return dir
}

// bootDuringOutage requires that the server starts without a reboot, once the node can get its configuration.
func (m *protectedMachine) bootDuringOutage(t *testing.T) *imagelab.Node {
	t.Helper()
	m.serverIsAway.Store(true)
	node := m.start(t, m.machine)
	if waiting := verdictOf(t, node); !slices.Contains(waiting.Unsafe().IDs(), "vault-config-immutable") {
		t.Fatalf("the gate is not closed for the missing configuration: %s", waiting.Unsafe())
	}
	m.serverIsAway.Store(false)
	// The shipper is activating between its attempts. It is inactive if it was skipped.
	for _, o := range controlOf(t, awaitOpenData(t, node), "logs-shipped").Observations {
		if o.Resource == "unit_state:strongroom-ship.service" && o.Got == "loaded, inactive" {
			t.Error("the log shipper was not started")
		}
	}
	return node
}

func (m *protectedMachine) server(t *testing.T, node *imagelab.Node) *vault.Sys {
	client := vaultOf(t, node)
	client.SetToken(m.token)
	return client.Sys()
}

// giveShares acts as one holder after the other, each with the same flags.
func (m *protectedMachine) giveShares(t *testing.T, node *imagelab.Node, flags func(*holder.Unsealer)) {
	t.Helper()
	m.admin.status(t)
	for _, share := range m.shares {
		h := holder.New(m.admin.session, nil, func(sentence string) { t.Log(sentence) })
		h.Given = must.Get(holder.ParseGiven([]byte(share)))
		u := holder.Unsealer{Holder: h, Only: m.admin.nodes}
		flags(&u)
		targets, err := u.Plan(t.Context())
		must.NoError(t, err)
		u.Give(t.Context(), targets)
		must.NoError(t, targets[0].Err)
	}
	awaitActive(t, node)
}

func (m *protectedMachine) awaitUnsealed(t *testing.T, node *imagelab.Node) {
	t.Helper()
	awaitConsole(t, node, "the TPM has released the shares")
	awaitActive(t, node)
}

func (m *protectedMachine) requireReadyToUnseal(t *testing.T) {
	t.Helper()
	if state := m.admin.status(t).SelfUnseal; !state.IsReady() {
		t.Errorf("the node cannot unseal itself: %+v", state)
	}
}

// sentNames has one credential for each group of units that reads some. A serving node would try the agent's token, and refuse it.
var sentNames = []string{"strongroom.seal2.token", node.CredentialSnapshotToken, "strongroom.bootstrap.sink-1"}

func (m *protectedMachine) changeCredentials(t *testing.T) {
	t.Helper()
	values := credential.Values{}
	for _, name := range sentNames {
		values[name] = []byte(sentSecret)
	}
	changes, err := m.admin.Reload(t.Context(), m.admin.nodes, nodeops.Reload{Credentials: credential.Request{Values: values}})
	must.NoError(t, err)
	requireChanged(t, changes...)
}

func (m *protectedMachine) requireChangedCredentials(t *testing.T) {
	t.Helper()
	if state := m.admin.survey(t).Result.Credentials; !slices.Equal(state.Changed, sentNames) {
		t.Errorf("the credentials are %+v, want %v changed", state, sentNames)
	}
	if notices := m.admin.status(t).Notices; !strings.Contains(fmt.Sprint(notices), sentNames[0]) {
		t.Errorf("the status has the notices %q", notices)
	}
}

// secrets returns what only the encrypted partitions may contain.
func (m *protectedMachine) secrets() (all secrets) {
	for _, secret := range append([]string{seedSecret, sentSecret}, m.shares...) {
		all.add(secret)
	}
	return all
}

func (m *protectedMachine) target(t *testing.T) *firmware.Target {
	t.Helper()
	target, err := firmware.Find(t.Context(), m.admin.survey(t).Node)
	must.NoError(t, err)
	return target
}

func (m *protectedMachine) announce(t *testing.T, c binding.Change) {
	t.Helper()
	_, err := m.target(t).Announce(t.Context(), messages.AnnounceParameters{Change: c, Seconds: 7200}, func(sentence string) { t.Log(sentence) })
	must.NoError(t, err)
	if s := m.target(t).Status.Binding; s.Announced == nil {
		t.Fatalf("after the announcement: %+v", s)
	}
}

// allow adds a certificate to db, for the next boot.
func (m *protectedMachine) allow(signer secureboot.Identity) {
	m.machine.SecureBoot.DB = append(m.machine.SecureBoot.DB, signer.SignatureList()...)
}

// awaitBoundAnew sends a cancellation last, which waits for hostcheck-rebind.service, and must find nothing to do.
func (m *protectedMachine) awaitBoundAnew(t *testing.T, node *imagelab.Node) {
	t.Helper()
	awaitConsole(t, node, "binding strongroom-vault to the changed firmware", "ending the announcement for strongroom-audit")
	_, err := m.target(t).Announce(t.Context(), messages.AnnounceParameters{Cancel: true}, func(left string) { t.Error(left) })
	must.NoError(t, err)
	if s := *m.target(t).Status.Binding; s != (binding.Status{}) {
		t.Fatalf("after the change: %+v", s)
	}
}

// upgradeTo opens the image in a directory until the whole test ends.
func (m *protectedMachine) upgradeTo(t *testing.T, dir string) nodeops.Upgrade {
	t.Helper()
	parts, disk, err := slotimage.Open(dir)
	must.NoError(t, err)
	context.AfterFunc(m.ctx, func() { disk.Close() })
	return nodeops.Upgrade{Image: parts, RiskQuorum: true}
}

func (m *protectedMachine) requireRefusedImage(t *testing.T, dir, reason string) {
	t.Helper()
	if c := m.admin.Check(t.Context(), m.admin.survey(t), m.upgradeTo(t, dir)); !strings.Contains(fmt.Sprint(c.Err), reason) {
		t.Errorf("the check of %s returns %v, want %q", filepath.Base(dir), c.Err, reason)
	}
}

// activate stages an image, and returns when the node has rebooted for its trial.
func (m *protectedMachine) activate(t *testing.T, node *imagelab.Node, dir string) {
	t.Helper()
	upgrade := m.upgradeTo(t, dir)
	requireChanged(t, m.admin.Stage(t.Context(), m.admin.survey(t), upgrade))
	outcome := make(chan error, 1)
	m.activation = outcome
	quiet := m.admin.Runner
	quiet.Progress = func(*nodeclient.Node, string) {} // It may outlive a test that fails.
	go func() {
		changes, err := quiet.Activate(m.ctx, m.admin.nodes, upgrade)
		for _, c := range changes {
			err = errors.Join(err, c.Err)
		}
		outcome <- err
	}()
	select {
	case err := <-outcome:
		t.Fatalf("the node has not rebooted: %v", err)
	case <-node.Done():
	}
	requireUndisturbed(t, node)
	requireReset(t, node)
}
