//go:build boot && slow

package boot

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/image/secureboot/secureboottest"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/operate/attestation"
	"github.com/strongroom/strongroom/internal/operate/firmware"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// TestDataSurvivesChangedFirmwareKeys takes one machine through an announced change of db, an upgrade to an image with a
// new certificate, and a change of db that nobody has announced.
func TestDataSurvivesChangedFirmwareKeys(t *testing.T) {
	t.Parallel()
	renewed := newSigner(t)
	r := slotRecipe("3.0.0", "10m")
	r.secureBoot = new(newSigner(t)) // A renewed certificate keeps its name.
	first := bakeSigned(t, r)
	r = slotRecipe("3.1.0", "20m")
	r.secureBoot = &renewed
	next := bakeSigned(t, r)
	var images []measure.Statement
	for _, dir := range []string{first, next} {
		images = append(images, must.Get(measure.Parse(must.Get(os.ReadFile(filepath.Join(dir, "measurements.json"))))))
	}
	m := newSlotMachine(t, first)
	u := firmware.Unlocker{
		Person:     holder.Offline(keyshares.Folder(t.TempDir()), nil, m.say),
		Policy:     attestation.Policy{Images: images},
		Identities: func() ([]age.Identity, error) { return []age.Identity{m.recipient}, nil },
	}

	t.Log("an announced change of db")
	opened(t, "the first boot", verdictOf(t, m.boot()))
	requireData := m.initialise()
	u.Person.LearnTPM(t.Context(), m.member().Node)
	m.announce(binding.Change{})
	m.turnOffAndAllow(renewed.SignatureList())
	opened(t, "after the announced change", verdictOf(t, m.boot()))
	m.awaitBoundAnew()

	t.Log("a new certificate")
	upgrade := m.upgradeTo(next)
	if c := m.runner.Check(t.Context(), m.member(), upgrade); !strings.Contains(fmt.Sprint(c.Err), "nobody has announced") {
		t.Errorf("without an announcement: %v", c.Err)
	}
	m.announce(binding.Change{Next: must.Get(firmware.KernelOf(images[1]))})
	outcome := m.activate(upgrade)
	opened(t, "the trial", verdictOf(t, m.boot()))
	must.NoError(t, <-outcome)
	m.awaitBoundAnew()

	t.Log("an unannounced change of db")
	m.turnOffAndAllow(newSigner(t).SignatureList())
	document := verdictOf(t, m.boot())
	refused(t, m.node, document, "Failed to unseal secret using TPM2")
	locked := m.target()
	if findings := fmt.Sprint(locked.Status.Findings(time.Now())); !strings.Contains(findings, "node firmware unlock") {
		t.Errorf("the findings are %s", findings)
	}
	must.NoError(t, u.Prepare(t.Context(), locked))
	_, err := u.Unlock(t.Context(), locked, m.say)
	must.NoError(t, err)
	requireUndisturbed(t, m.node, "vault")
	_, err = nodeclient.Call[messages.Outcome](t.Context(), locked.Node, operator.Reboot, messages.StopParameters{}, nodeclient.Options{})
	if !errors.Is(err, nodeclient.ErrOutcomeUnknown) {
		must.NoError(t, err)
	}
	requireReset(t, m.node)
	opened(t, "after the unlock", verdictOf(t, m.boot()))
	requireData()
	requireUndisturbed(t, m.node, "vault")
	turnOff(t, m.node)
	recovered(t, raw(t, m.config.Disk), m.recipient)
}

func newSigner(t *testing.T) secureboot.Identity {
	key := secureboottest.Key(t, 2048)
	return must.Get(secureboot.New(key, secureboottest.Certificate(t, key)))
}

func (m *slotMachine) say(sentence string) { m.t.Log(sentence) }

func (m *slotMachine) target() *firmware.Target {
	m.t.Helper()
	target, err := firmware.Find(m.t.Context(), m.member().Node)
	must.NoError(m.t, err)
	return target
}

func (m *slotMachine) announce(c binding.Change) {
	m.t.Helper()
	_, err := m.target().Announce(m.t.Context(), messages.AnnounceParameters{Change: c, Seconds: 7200}, m.say)
	requireUndisturbed(m.t, m.node, "vault")
	must.NoError(m.t, err)
	if s := m.target().Status.Binding; s.Announced == nil {
		m.t.Fatalf("after the announcement: %+v", s)
	}
}

func (m *slotMachine) turnOffAndAllow(signatures []byte) {
	m.t.Helper()
	requireUndisturbed(m.t, m.node, "vault")
	turnOff(m.t, m.node)
	m.config.SecureBoot.DB = append(m.config.SecureBoot.DB, signatures...)
}

// awaitBoundAnew sends a cancellation last, which waits for hostcheck-rebind.service, and must find nothing to do.
func (m *slotMachine) awaitBoundAnew() {
	m.t.Helper()
	awaitShown(m.t, m.node, bootTimeout, "ending the announcement for strongroom-audit")
	requireConsole(m.t, m.node, "binding strongroom-vault to the changed firmware")
	_, err := m.target().Announce(m.t.Context(), messages.AnnounceParameters{Cancel: true}, func(left string) { m.t.Error(left) })
	must.NoError(m.t, err)
	if s := *m.target().Status.Binding; s != (binding.Status{}) {
		m.t.Fatalf("after the change: %+v", s)
	}
}
