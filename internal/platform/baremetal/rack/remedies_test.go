package rack

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
)

func TestRemediesForADirectoryNameOnlyWhatUpUses(t *testing.T) {
	t.Parallel()
	r := &Rack{Dir: "prod", Inventory: &inventory.Inventory{Path: "prod/rack.hcl"}}
	if got, want := r.replaceCommand("m1"), "imagebuild up prod --replace-machine m1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if hint := r.inUseHint(); strings.Contains(hint, "VAULT_") || strings.Contains(hint, "imagebuild rack") {
		t.Errorf("the hint is for the rack commands: %s", hint)
	}
}
