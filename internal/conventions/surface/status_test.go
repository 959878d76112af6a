package surface_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/reconcile/clusterstatus"
)

func TestOldStatusKeepsItsFields(t *testing.T) {
	const sample = "cbeeee6f/output/status.json"
	surface.Whole(t, sample, surface.Value[clusterstatus.Report](t, sample))
}
