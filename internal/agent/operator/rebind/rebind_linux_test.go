package rebind_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/rebindtest"
)

type firmware = rebindtest.Firmware

var (
	first    = firmware{}
	changed  = firmware{DB: "2023"}
	another  = firmware{DB: "another"}
	sameCode = binding.Change{}
)

const recordPath = "/var/lib/vault/.strongroom-announcement"

func newMachine(t *testing.T) *rebindtest.Machine {
	return rebindtest.New(t, inMemory(t), &rebindtest.Model{})
}

func announced(t *testing.T, c binding.Change) *rebindtest.Machine {
	m := newMachine(t)
	must.NoError(t, m.Announce(c))
	return m
}

// requireBoundTo ends with a boot of that firmware.
func requireBoundTo(t *testing.T, m *rebindtest.Machine, f firmware) {
	t.Helper()
	for _, other := range []firmware{first, changed, another} {
		if other != f && !m.Boot(other).Locked {
			t.Fatalf("the data opens with %+v", other)
		}
	}
	if s := m.Boot(f); s != (binding.Status{}) {
		t.Fatalf("with %+v, the status is %+v", f, s)
	}
}

func requireError(t *testing.T, err error, want string) {
	t.Helper()
	if !strings.Contains(hints.Render(err), want) {
		t.Fatalf("got %v, want an error with %q", err, want)
	}
}

func TestAnnouncementLastsUntilTheChange(t *testing.T) {
	m := announced(t, sameCode)
	if s := m.Boot(first); s.Announced == nil || s.Announced.By != "test-admin" || s.Outdated || len(m.SharesPCRs) != 2 {
		t.Fatalf("after a reboot: %+v, shares %q", s, m.SharesPCRs)
	}
	if !m.Boot(firmware{Kernel: "next"}).Outdated {
		t.Error("the status does not say that an upgrade has outdated the announcement")
	}
	for _, f := range []firmware{{DB: "2023", Kernel: "other"}, {DB: "2023", Driver: "other"}, {DB: "2023", Additions: true}} {
		if !m.Boot(f).Locked {
			t.Errorf("the data opens with %+v", f)
		}
	}
	m.SharesError = errors.New("the shares are damaged")
	m.Clock = m.Clock.Add(2 * time.Hour) // The machine was off for longer than planned.
	m.Boot(changed)
	requireBoundTo(t, m, changed)
	if !slices.Equal(m.SharesPCRs, []string{"7+12"}) {
		t.Errorf("the shares are bound to %q", m.SharesPCRs)
	}
}

func TestAnnouncementEndsWithoutAChange(t *testing.T) {
	for name, end := range map[string]func(*rebindtest.Machine){
		"cancelled": func(m *rebindtest.Machine) { must.Do(m.Cancel()) },
		"expired":   func(m *rebindtest.Machine) { m.Clock = m.Clock.Add(2 * time.Hour) },
		"reset":     func(m *rebindtest.Machine) { must.Do(os.Remove(m.Root + recordPath)) },
	} {
		t.Run(name, func(t *testing.T) {
			m := announced(t, sameCode)
			end(m)
			must.NoError(t, m.Settle(t.Context()))
			requireBoundTo(t, m, first)
		})
	}
}

func TestNodeBindsItselfToNoDoubtfulBoot(t *testing.T) {
	for want, f := range map[string]firmware{"Secure Boot": {SecureBootOff: true}, "not announced": {DB: "2023", Signer: "stranger"}} {
		m := announced(t, sameCode)
		if s := m.Boot(f); !strings.Contains(s.Problem, want) || len(m.SharesPCRs) != 2 {
			t.Errorf("%+v: %+v, shares %q", f, s, m.SharesPCRs)
		}
		requireError(t, m.Cancel(), want)
		requireError(t, m.Announce(sameCode), want)
		f.Kernel = "another program"
		if !m.Boot(f).Locked {
			t.Errorf("the data opens with %+v", f)
		}
	}
}

func TestInterimSharesEndWithAnUnlock(t *testing.T) {
	m := announced(t, sameCode)
	m.Boot(firmware{DB: "2023", Signer: "stranger"})
	must.NoError(t, m.Unlock(rebindtest.RecoveryKey))
	if len(m.SharesPCRs) != 1 {
		t.Errorf("the shares are bound to %q", m.SharesPCRs)
	}
}

func TestInterimSlotWithoutItsOwnRecordAllowsNoBinding(t *testing.T) {
	for name, spoil := range map[string]func(string) error{
		"missing":       os.Remove,
		"of the server": func(path string) error { return os.Chown(path, 800, 800) },
	} {
		m := announced(t, sameCode)
		must.NoError(t, spoil(m.Root+recordPath))
		m.Boot(changed)
		if !m.Boot(changed).Locked {
			t.Errorf("%s: the node has bound its data", name)
		}
	}
}

func TestAnyCodeTakesTheDataAlongButNotTheShares(t *testing.T) {
	m := announced(t, binding.Change{AnyCode: true})
	if s := m.Boot(firmware{SecureBootOff: true}); s.Problem == "" {
		t.Errorf("without Secure Boot: %+v", s)
	}
	updated := firmware{DB: "2023", Driver: "new", Signer: "new"}
	m.Boot(updated)
	requireBoundTo(t, m, updated)
	if m.SharesPCRs != nil {
		t.Errorf("the shares were bound to %q", m.SharesPCRs)
	}
}

func TestNewCertificateIsBoundOnlyAfterItsTrial(t *testing.T) {
	next := firmware{Kernel: "next", Signer: "renewed"}
	m := announced(t, binding.Change{Next: next.Image()})
	m.Put(slotstate.Path, `{"trial": {"root_hash": "aa"}}`)
	for _, f := range []firmware{next, first, next} {
		if s := m.Boot(f); s.Locked || !s.Expects(next.Image()) {
			t.Fatalf("%+v: %+v", f, s)
		}
	}
	requireError(t, m.Cancel(), "on trial")
	requireError(t, m.Unlock(rebindtest.RecoveryKey), "on trial")
	m.Put(slotstate.Path, "{}")
	must.NoError(t, m.Settle(t.Context()))
	requireBoundTo(t, m, next)
}

func TestRefusedRequestsChangeNothing(t *testing.T) {
	m := newMachine(t)
	requireError(t, m.Call(operator.Announce, messages.AnnounceParameters{Seconds: 1 << 62}), "lasts from")
	requireError(t, m.Announce(binding.Change{Next: binding.Kernel{Authenticode: "aa"}}), "not a SHA-256")
	requireError(t, m.Unlock(), "recovery keys")
	requireError(t, m.Unlock(""), "recovery keys")
	m.Put(eventlog.Path, string(changed.Log().Bytes()))
	requireError(t, m.Announce(sameCode), "does not match PCR 7")
	for want, f := range map[string]firmware{"Secure Boot": {SecureBootOff: true}, "PCR 12": {Additions: true}} {
		if s := m.Boot(f); !s.Locked || !strings.Contains(s.Obstacle, want) {
			t.Errorf("%+v: %+v", f, s)
		}
		requireError(t, m.Unlock(rebindtest.RecoveryKey), want)
	}
	m.Boot(changed)
	requireError(t, m.Announce(sameCode), "is not open")
	requireError(t, m.Unlock("wrong"), "wrong")
	requireBoundTo(t, m, first)
}

func TestPowerCutAtEachWriteLeavesPartitionsThatOpen(t *testing.T) {
	t.Parallel()
	type machine = *rebindtest.Machine
	announce := func(m machine) { _ = m.Announce(sameCode) }
	unlock := func(m machine) { _ = m.Unlock(rebindtest.RecoveryKey) }
	cleared := firmware{TPM: "cleared"}
	for name, c := range map[string]struct {
		before, during func(machine)
		then           firmware
		repeated       bool // The data was locked before.
	}{
		"announce":          {before: announce, during: announce},
		"cancel":            {before: announce, during: func(m machine) { _ = m.Cancel() }},
		"change":            {before: announce, during: func(m machine) { m.Boot(changed) }, then: changed},
		"unlock":            {before: func(m machine) { m.Boot(changed) }, during: unlock, then: changed, repeated: true},
		"unlock, other TPM": {before: func(m machine) { m.Boot(cleared) }, during: unlock, then: cleared, repeated: true},
	} {
		t.Run(name, func(t *testing.T) {
			disk := &rebindtest.Model{}
			m := rebindtest.New(t, inMemory(t), disk)
			for write, wasCut := 1, true; wasCut; write++ {
				m.Reinstall()
				c.before(m)
				disk.CutAt = write
				c.during(m)
				wasCut = disk.Off
				disk.CutAt = 0
				if c.repeated && m.Boot(c.then).Locked {
					c.during(m)
				}
				if s := m.Boot(c.then); s.Locked || s.Problem != "" {
					t.Fatalf("cut at write %d: %+v", write, s)
				}
				if m.Status().Announced == nil {
					requireBoundTo(t, m, c.then)
				} else if m.Boot(another).Locked {
					t.Fatalf("cut at write %d: the announcement does not hold", write)
				}
			}
		})
	}
}

// inMemory returns a directory in which a flush takes no time.
func inMemory(t *testing.T) string {
	directory := must.Get(os.MkdirTemp("/dev/shm", "rebind"))
	t.Cleanup(func() { _ = os.RemoveAll(directory) })
	return directory
}
