package baremetal

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
)

// stateDir contains the records of the machines.
const stateDir = "rack.state"

// blocksDir keeps the inventory from which each machine was started. After its block has been deleted, nothing else names
// the BMC through which its disk can be erased.
const blocksDir = stateDir + "/inventories"

func blockPath(dir clusterdir.Directory, name string) string {
	return dir.Path(blocksDir + "/" + name + ".hcl")
}

func (s provider) rememberBlocks(dir clusterdir.Directory, names ...string) error {
	if err := os.MkdirAll(dir.Path(blocksDir), 0o755); err != nil {
		return err
	}
	for _, name := range names {
		if err := atomicfile.WriteFile(blockPath(dir, name), s.Content, 0o644); err != nil {
			return err
		}
	}
	return nil
}

func forgetBlock(dir clusterdir.Directory, name string) error {
	if err := os.Remove(blockPath(dir, name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// formerMachines returns the installed machines of which the inventory has neither the name, the hardware nor the address.
func (p *driver) formerMachines() ([]inventory.Machine, error) {
	unnamed, err := p.unnamedMachines()
	wasRenamed := func(old inventory.Machine) bool {
		return slices.ContainsFunc(p.Written.Machines, func(m inventory.Machine) bool { return m.MAC == old.MAC || m.Address == old.Address })
	}
	return slices.DeleteFunc(unnamed, wasRenamed), err
}

// unnamedMachines returns the installed machines whose names the inventory lacks.
func (p *driver) unnamedMachines() ([]inventory.Machine, error) {
	files, err := os.ReadDir(p.run.Dir.Path(blocksDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var unnamed []inventory.Machine
	for _, file := range files {
		name, isInventory := strings.CutSuffix(file.Name(), ".hcl")
		isNamed := slices.ContainsFunc(p.Written.Machines, func(m inventory.Machine) bool { return m.Name == name })
		if !isInventory || isNamed || !rack.HasSecrets(p.Written, name) {
			continue
		}
		old, err := p.readBlock(name)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", blockPath(p.run.Dir, name), err)
		}
		unnamed = append(unnamed, *old)
	}
	return unnamed, nil
}

func (p *driver) readBlock(name string) (*inventory.Machine, error) {
	content, err := text.ReadFileUpTo(blockPath(p.run.Dir, name), inventory.MaxSize)
	if err != nil {
		return nil, err
	}
	inv, err := p.Earlier(content)
	if err != nil {
		return nil, err
	}
	named, err := inv.Select(name)
	if err != nil {
		return nil, err
	}
	return named[0], nil
}
