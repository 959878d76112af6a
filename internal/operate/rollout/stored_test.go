package rollout

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldRecordIsReadWhole(t *testing.T) {
	const sample = "cbeeee6f/kv/rollout.json"
	surface.Whole(t, sample, surface.Value[progress](t, sample))
}
