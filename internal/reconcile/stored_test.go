package reconcile

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldLeaseIsReadWhole(t *testing.T) {
	const sample = "cbeeee6f/kv/up.json"
	surface.Whole(t, sample, surface.Value[entry](t, sample))
}
