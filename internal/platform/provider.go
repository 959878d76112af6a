package platform

import (
	"context"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/rollout"
)

// Provider is the machines of one cluster.
type Provider interface {
	clusterdir.Provider
	// List changes nothing, and the image may not have been baked yet. While all nodes answer, it takes at most a few
	// seconds, and needs none of the directory's private keys.
	List(context.Context, *clusterdir.Run, clusterdir.View, clusterdir.Image) (Listing, error)
	// PlanTeardown changes nothing. It finds what is left, also after an interrupted teardown on another computer.
	PlanTeardown(context.Context, *clusterdir.Run, clusterdir.View) (Teardown, error)
}

// LaunchReporter is a [Provider] whose platform starts machines in the background.
type LaunchReporter interface {
	// LaunchFailure says why a machine that is due has not started, or returns "".
	LaunchFailure(context.Context, *clusterdir.Run) string
}

// Remover is a [Provider] that leaves the destruction of machines to a person.
type Remover interface {
	// RemovalTasks returns one task for each removed machine that is not known to be gone. It asks only the directory.
	RemovalTasks(*clusterdir.Run) ([]clusterdir.Task, error)
}

// RemovalTasks is [Remover.RemovalTasks] for any provider.
func RemovalTasks(r *clusterdir.Run) ([]clusterdir.Task, error) {
	remover, leavesToPerson := r.Provider.(Remover)
	if !leavesToPerson {
		return nil, nil
	}
	return remover.RemovalTasks(r)
}

// Listing is a platform at one moment.
type Listing struct {
	// Machines are those that exist, and those that the directory asks for. A restore starts the first one.
	Machines []Machine
	Driver   Driver
	// Group is nil if an inventory names each machine.
	Group *Group
	// File is the path of the file that describes the machines.
	File string
	// HasRecords means that the platform has records of the cluster's machines, so that those which it does not list are gone.
	HasRecords bool
	// Records are the paths of the directory's files about those machines, which a copy for tests puts aside.
	Records []string
	// HadCluster means that the platform's own records show that the cluster was initialised.
	HadCluster bool
	// TornDown means that the platform's own records show a finished teardown, and no machine since.
	TornDown bool
	// Finish follows the start of the cluster and the removals.
	Finish []clusterdir.Step

	// Refusal says why no machine may be created or destroyed.
	Refusal  error
	Warnings []string
	// BootWarnings are shown if the plan starts a machine.
	BootWarnings []string
	// LostHint is a remedy other than a restore for a cluster without machines. It may be empty.
	LostHint string
}

// Driver returns the steps that change the machines of one [Listing]. Its methods themselves change nothing, and get no
// empty list.
type Driver interface {
	// Create does what the [Stage] of each machine leaves to do. When its steps have ended, each node gets its first
	// certificate without further help. They do not wait for key holders.
	Create([]Machine) []clusterdir.Step
	// PowerOn gets machines that are [Off].
	PowerOn([]Machine) []clusterdir.Step
	// Destroy may leave the deletion itself to Create or [Listing.Finish], and may start the successor itself.
	Destroy(Destruction) clusterdir.Step
}

// Destruction is the order to destroy one machine with its disk.
type Destruction struct {
	Machine
	Reason Reason
	// Release removes the machine's member from the cluster, or refuses. The step destroys nothing until it has returned nil.
	Release func(context.Context) error
	// InSteps serves in place of Release if a member must be stopped before its disk can be checked. The guard is valid
	// until do returns.
	InSteps func(ctx context.Context, do func(Guard) error) error
}

// Reason says why a machine is destroyed.
type Reason int

// The reasons.
const (
	Shrink    Reason = iota // it is surplus
	Replace                 // a successor follows
	Rebalance               // a successor follows in another zone
	Restore                 // its cluster is lost
)

// Group describes machines that are interchangeable, because the platform starts them from one template. The directory
// states only their number, so the planner chooses which ones go.
type Group struct {
	// Zones is the number of zones in which machines can start.
	Zones int
	// WasRebalanced means that a [Rebalance] was tried since the last change, or that a zone may have been lost. The other zones may have no capacity.
	WasRebalanced bool
	// FromRecord means that the platform could not be asked, so that the listing may lack machines.
	FromRecord bool
	// CopyRecord updates the directory's copy of the platform's record, which another computer may have changed. It may be nil.
	CopyRecord func() error

	// Renew keeps up what a machine needs to boot. It runs even while the cluster is down.
	Renew []clusterdir.Step
	// Prepare publishes the image, and makes whatever else Apply needs.
	Prepare []clusterdir.Step
	// Apply sets the template and the size. It follows the removals, because a group that shrinks destroys machines of its
	// own choice.
	Apply []clusterdir.Step
	// ConfigMayChange means that Apply may change what [clusterdir.Provider.NodeConfig] returns.
	ConfigMayChange bool
	// Rollout returns the commands that replace machines, which run in the directory.
	// A group's nodes are never upgraded or reloaded in place.
	Rollout func(context.Context) (rollout.Replacement, error)
	// Check is the check of all steps except Renew, so that each problem is reported once.
	Check func(ctx context.Context, destroys bool) error
}
