package rack

import (
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/conventions/surface"
)

func TestOldRecords(t *testing.T) {
	path := filepath.Join(surface.Directory(t, "14af6f49"), "rack.hcl")
	for name, want := range map[string]stage{"vault-1": installed, "vault-2": delivered, "vault-3": started, "vault-4": erasing} {
		r, err := readRecord(recordPath(path, name))
		if err != nil || r.Stage != want {
			t.Errorf("%s is at the stage %q, want %q: %v", name, r.Stage, want, err)
		}
		surface.Whole(t, "14af6f49/rack.state/"+name+".json", r)
	}
}

func TestOldInventory(t *testing.T) {
	inv, err := inventory.Parse("rack.hcl", surface.Data(t, "14af6f49/rack.hcl"))
	if err != nil {
		t.Fatal(err)
	}
	first := inv.Machines[0]
	if first.Name != "vault-1" || first.Disk != "size:900GB-1TB" || first.BMC.Username != "strongroom" {
		t.Errorf("the first machine is %+v", first)
	}
}
