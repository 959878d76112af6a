package slot

import (
	"log/slog"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// releasedMachine has the entries and the state that the release 14af6f49 has left. Its permanent image is old.
func releasedMachine(t *testing.T, name string) *machine {
	dir := "14af6f49/slots/" + name
	m := &machine{Node: Node{Root: surface.Directory(t, dir)}, t: t}
	m.servers = map[string]string{old.RootHash: "1.21.1", next.RootHash: "1.20.9"}
	m.log = slog.New(hints.NewTextHandler(&m.console, nil))
	surface.Whole(t, dir+"/var/lib/hostcheck/slots/state.json", m.state())
	return m
}

// Every upgrade in place hands these files from one release to the next.
func TestOldArmedImageStartsOnTrialAndBecomesPermanent(t *testing.T) {
	m := releasedMachine(t, "armed")
	must.NoError(m.t, m.boot(next))
	if !m.has(trialMark) {
		t.Fatal("the image is not on trial")
	}
	must.NoError(m.t, m.accept())
	if s := m.state(); s.Trial != nil || s.NewestServer != "1.20.9" || len(m.files()) != 1 {
		t.Errorf("the state is %+v, and the entries are %q", s, m.files())
	}
	must.NoError(m.t, m.boot(next))
}

func TestOldStagedImageCanBeArmed(t *testing.T) {
	m := releasedMachine(t, "staged")
	must.NoError(m.t, m.boot(old))
	must.NoError(m.t, m.Arm(next.RootHash, true))
	must.NoError(m.t, m.boot(next))
}

func TestOldFailureKeepsItsReason(t *testing.T) {
	for _, name := range []string{"given-up", "fallen-back"} {
		m := releasedMachine(t, name)
		must.NoError(m.t, m.boot(old))
		s := m.state()
		failure := s.Failure(s.FellBack)
		if failure == nil || failure.Image != imageOf(3) || failure.Reason != "the gate is closed by memory-swap-off" {
			t.Errorf("%s: the state is %+v", name, s)
		}
	}
}
