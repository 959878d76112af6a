package platform

import (
	"context"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Relocator is a [Provider] whose machines keep their disks when the inventory gives them other addresses or names. Its
// Locate states the [clusterdir.Placement.Earlier] address of each such machine.
type Relocator interface {
	// Reseed returns the step that gives unreachable machines a seed for their new addresses, and restarts them. It returns an
	// error with a remedy if the platform cannot do that.
	Reseed(*clusterdir.Run, []clusterdir.Placement) (clusterdir.Step, error)
	// Reserve has the machine's network give it its new address at its next boot. It reports false if that is up to a person.
	Reserve(context.Context, clusterdir.Placement) (bool, error)
	// RecordAddresses ends the relocation of machines, whose nodes have answered at their new addresses.
	RecordAddresses(*clusterdir.Run, []clusterdir.Placement) error
	// RecordNames lets the records follow the machines that have been renamed.
	RecordNames(*clusterdir.Run, clusterdir.View) error
}
