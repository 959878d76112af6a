package baremetal

import (
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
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
	current, err := written.ForNewMachines(&clusterdir.Run{Dir: dir})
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
