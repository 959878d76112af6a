// Package vm is the platform of virtual machines. It keeps a record of each machine, writes their seeds, and gives new
// nodes their first certificates. A [Hypervisor] does the rest, or writes the commands for a person.
package vm

import (
	"context"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/platform"
)

// Machine is one virtual machine from its creation to its destruction.
type Machine struct {
	Name string `json:"name"` // in the inventory, when the machine was created
	// Label is its name on the hypervisor. Its successor gets another one, so that no command can hit the wrong machine.
	// It is empty if the machine has no record.
	Label   string `json:"label,omitempty"`
	MAC     string `json:"mac"`
	Address string `json:"address"`
	NodeID  string `json:"node_id,omitempty"`
	// NeedsMAC means that node.hcl finds a port by MAC. It is set only for [Hypervisor.Create].
	NeedsMAC bool `json:"-"`
}

// Hypervisor runs machines. Each method may be repeated, and returns as tasks what it leaves to a person.
type Hypervisor interface {
	// Check finds what this computer lacks for Create and SwitchOn.
	Check(context.Context) error
	// State is asked for each plan, also that of a user who is no admin, and its error ends the run. A machine without a
	// record is zero, and is absent for a hypervisor that can be asked.
	State(context.Context, Machine) (platform.Power, error)
	// Restarts counts how often a machine has restarted by itself since it was switched on. It is 0 if that is unknown.
	Restarts(context.Context, Machine) (int, error)
	// Create makes a machine from the directory's image and a seed's volume, and switches it on.
	Create(ctx context.Context, r *clusterdir.Run, m Machine, seed []byte) ([]clusterdir.Task, error)
	// SwitchOn is only called for a machine that is [platform.Off].
	SwitchOn(context.Context, *clusterdir.Run, Machine) error
	Destroy(context.Context, *clusterdir.Run, Machine) ([]clusterdir.Task, error)
	// Tidy deletes the files that were only needed to create a machine.
	Tidy(Machine) error
	// Console says where a person finds a machine's console.
	Console(Machine) string
}

// ConsoleReader is a [Hypervisor] that can say how far a machine has booted.
type ConsoleReader interface {
	// LastConsoleLine returns "" if there is none.
	LastConsoleLine(Machine) string
}

// Provider implements [platform.Provider].
type Provider struct {
	*machines.Inventory
	image      validate.Image
	hypervisor Hypervisor
	records    recordFile
	cluster    func(*clusterdir.Run) cluster
}

// NewProvider reads an inventory. It and the file with the records of its machines are names in the directory.
func NewProvider(dir clusterdir.Directory, inventoryFile, records string, h Hypervisor) (*Provider, error) {
	image, err := bake.Expected(dir)
	if err != nil {
		return nil, err
	}
	written, err := machines.Open(dir, inventoryFile, image)
	if err != nil {
		return nil, err
	}
	return &Provider{Inventory: written, image: image, hypervisor: h, records: recordFile(dir.Path(records)), cluster: newLiveCluster}, nil
}

// Locate implements [clusterdir.Provider].
func (s *Provider) Locate(ctx context.Context, r *clusterdir.Run) (clusterdir.Location, error) {
	location, err := s.Inventory.Locate(ctx, r)
	if err != nil {
		return location, err
	}
	all, err := s.records.read()
	location.Tickets = map[string]string{}
	for _, address := range location.Nodes {
		if ticket := all[address].Ticket; ticket != "" {
			location.Tickets[address] = ticket
		}
	}
	all.addEarlierAddresses(&location)
	return location, err
}
