package baremetal

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
)

var _ platform.Relocator = provider{}

// Locate implements [clusterdir.Provider]. The inventory from which a machine was started has its earlier address.
func (s provider) Locate(ctx context.Context, r *clusterdir.Run) (clusterdir.Location, error) {
	location, err := s.Inventory.Locate(ctx, r)
	if err != nil {
		return location, err
	}
	installed, err := rack.Installed(s.Written)
	parsed := map[string]map[string]string{} // by content, which most machines share
	for i, p := range location.Machines {
		known, isInstalled := installed[p.MAC]
		if !isInstalled {
			continue
		}
		location.Machines[i].NodeID = known.NodeID
		content, unreadable := text.ReadFileUpTo(blockPath(r.Dir, known.Name), inventory.MaxSize)
		if unreadable != nil || bytes.Equal(content, s.Content) { // imagebuild rack up keeps no inventory.
			continue
		}
		if parsed[string(content)] == nil {
			parsed[string(content)] = s.Addresses(content)
		}
		if earlier := parsed[string(content)][p.MAC]; earlier != "" && earlier != p.Address {
			location.Machines[i].Earlier = []string{earlier}
		}
	}
	return location, err
}

// Reseed implements [platform.Relocator].
func (provider) Reseed(*clusterdir.Run, []clusterdir.Placement) (clusterdir.Step, error) {
	return clusterdir.Step{}, errors.New("a physical machine gets another seed only with an empty disk")
}

// Reserve implements [platform.Relocator].
func (provider) Reserve(context.Context, clusterdir.Placement) (bool, error) { return false, nil }

// RecordAddresses implements [platform.Relocator].
func (s provider) RecordAddresses(r *clusterdir.Run, machines []clusterdir.Placement) error {
	for _, p := range machines {
		if err := s.rename(r.Dir, p.MAC, p.Name); err != nil {
			return err
		}
		installed, err := rack.Installed(s.Written)
		if err != nil {
			return err
		}
		known, isInstalled := installed[p.MAC] // Its record has kept the old name if another one has the new name.
		if !isInstalled {
			continue
		}
		if err := errors.Join(rack.RecordNodeID(s.Written, known.Name, p.NodeID), s.rememberBlocks(r.Dir, known.Name)); err != nil {
			return err
		}
	}
	return nil
}

// RecordNames implements [platform.Relocator]. It takes only a node's word that a block describes its machine.
func (s provider) RecordNames(r *clusterdir.Run, v clusterdir.View) error {
	for _, m := range s.Written.Machines {
		n := v.NodeAt(m.Address)
		if !n.Answers() || !slices.Contains(n.Status.MACs, m.MAC) {
			continue
		}
		if err := s.rename(r.Dir, m.MAC, m.Name); err != nil {
			return err
		}
	}
	return nil
}

// rename gives the records of the installed machine with a MAC address a name, unless another machine has it.
func (s provider) rename(dir clusterdir.Directory, mac, name string) error {
	installed, err := rack.Installed(s.Written)
	known, isInstalled := installed[mac]
	if err != nil || !isInstalled || rack.HasSecrets(s.Written, name) {
		return err
	}
	if err := s.rememberBlocks(dir, name); err != nil {
		return err
	}
	if err := rack.Rename(s.Written, known.Name, name); err != nil {
		return err
	}
	return forgetBlock(dir, known.Name)
}
