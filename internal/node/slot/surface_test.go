package slot

import (
	"log/slog"
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

// releasedMachine has the entries and the state that the release 14af6f49 has left. Its permanent image is old.
func releasedMachine(t *testing.T, name string) *machine {
	dir := "14af6f49/slots/" + name
	m := &machine{Node: Node{Root: surface.Directory(t, dir)}, t: t}
	m.servers = map[string]string{old.RootHash: "1.21.1", next.RootHash: "1.20.9"}
	m.log = slog.New(slog.NewTextHandler(&m.console, nil))
	surface.Whole(t, dir+"/var/lib/hostcheck/slots/state.json", m.state())
	return m
}

// Every upgrade in place hands these files from one release to the next.
func TestOldArmedImageStartsOnTrialAndBecomesPermanent(t *testing.T) {
	m := releasedMachine(t, "armed")
	m.must(m.boot(next))
	if !m.has(trialMark) {
		t.Fatal("the image is not on trial")
	}
	m.must(m.accept())
	if s := m.state(); s.Trial != nil || s.NewestServer != "1.20.9" || len(m.files()) != 1 {
		t.Errorf("the state is %+v, and the entries are %q", s, m.files())
	}
	m.must(m.boot(next))
}

func TestOldStagedImageCanBeArmed(t *testing.T) {
	m := releasedMachine(t, "staged")
	m.must(m.boot(old))
	m.must(m.Arm(next.RootHash, true))
	m.must(m.boot(next))
}

func TestOldFailureKeepsItsReason(t *testing.T) {
	for _, name := range []string{"given-up", "fallen-back"} {
		m := releasedMachine(t, name)
		m.must(m.boot(old))
		s := m.state()
		failure := s.Failure(s.FellBack)
		if failure == nil || failure.Image != imageOf(3) || failure.Reason != "the gate is closed by memory-swap-off" {
			t.Errorf("%s: the state is %+v", name, s)
		}
	}
}
