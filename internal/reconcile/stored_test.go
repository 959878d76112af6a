package reconcile

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldLeaseIsReadWhole(t *testing.T) {
	const sample = "cbeeee6f/kv/up.json"
	surface.Whole(t, sample, surface.Value[entry](t, sample))
}

func TestOldLeaseHasOneRevisionWithoutSettings(t *testing.T) {
	h := surface.Value[entry](t, "cbeeee6f/kv/up.json").storedHistory()
	if latest := h.Latest(); latest.Number != 4 || latest.Author != "alice" || latest.Settings != nil {
		t.Errorf("the history is %+v", h)
	}
}
