package slot

import (
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOldStateIsRewrittenWhole(t *testing.T) {
	const sample = "14af6f49/slots/armed/var/lib/hostcheck/slots/state.json"
	s := step{Node: Node{Root: t.TempDir()}, state: surface.Value[slotstate.State](t, sample)}
	surface.Stored(t, sample, slotstate.Format, surface.InFile(s.path(slotstate.Path), func() error {
		return s.save()
	}))
}

func TestPermanentImageStartsDespiteTheStateOfALaterVersion(t *testing.T) {
	const newer = `{"schema":"strongroom.slots/v999"}`
	m := releasedMachine(t, "fallen-back")
	must.NoError(t, os.WriteFile(m.path(slotstate.Path), []byte(newer), 0o644))
	must.NoError(t, m.boot(old))
	if kept, err := os.ReadFile(m.path(slotstate.Path + ".newer")); string(kept) != newer {
		t.Errorf("the later state is now %q: %v", kept, err)
	}
}
