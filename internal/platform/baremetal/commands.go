package baremetal

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
)

// Rack returns the machines of a directory for the rack commands. As with up, none of them can initialise a second
// cluster. It needs no key and no network.
func Rack(dir clusterdir.Directory, lenient []validate.Phase) (*rack.Rack, error) {
	if !(Platform{}).Recognizes(dir) {
		return nil, hints.With(fmt.Errorf("%s describes no rack, because it contains no %s", dir, inventoryFile),
			"use "+dir.Command("status")+" and "+dir.Command("up"))
	}
	image, err := bake.Expected(dir)
	if err != nil {
		return nil, err
	}
	image.Lenient = lenient
	written, err := machines.Open(dir, inventoryFile, image)
	if err != nil {
		return nil, err
	}
	run := &clusterdir.Run{Dir: dir, Provider: written}
	if startsNodes := !slices.Contains(lenient, validate.EveryBoot); startsNodes {
		differences, err := derived.Compare(run, clusterdir.View{})
		if err := cmp.Or(err, differences.Blocked()); err != nil {
			return nil, err
		}
	}
	current, err := written.ForNewMachines(run)
	if err != nil {
		return nil, err
	}
	record, err := dir.Record()
	return &rack.Rack{Inventory: current, Image: image, RootHash: record.Image.RootHash, Dir: dir}, err
}

// UncheckedRack lets rack check examine the BMCs although [Rack] has failed. It is nil if the inventory cannot be parsed.
func UncheckedRack(dir clusterdir.Directory, limits rack.Limits) *rack.Rack {
	inv, err := inventory.Load(dir.Path(inventoryFile))
	if err != nil {
		return nil
	}
	return &rack.Rack{Inventory: inv, Limits: limits}
}

// DirectoryOf returns the directory of a cluster whose inventory is incomplete without it, or "".
func DirectoryOf(path string) clusterdir.Directory {
	if filepath.Base(path) != inventoryFile || !clusterdir.Is(filepath.Dir(path)) {
		return ""
	}
	inv, err := inventory.Load(path)
	if err != nil || !inv.NeedsDirectory() {
		return ""
	}
	return clusterdir.Directory(filepath.Dir(path))
}
