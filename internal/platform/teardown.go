package platform

import (
	"context"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Teardown is what a platform still has of a cluster. Package reconcile decides whether its steps may run.
type Teardown struct {
	// Machines are those that Destroy destroys.
	Machines []Machine
	// Destroy destroys the machines, and all that only they need. It asks no cluster. It ends with [clusterdir.Pending] while
	// a person has to do the rest.
	Destroy []clusterdir.Step
	// Purge follows Destroy, and deletes what the platform has made for a restore, such as a key and a bucket.
	Purge    []clusterdir.Step
	Warnings []string
	// Left returns what remains after the steps that have run. It may be nil.
	Left func(context.Context) ([]Leftover, error)
}

// Leftover is something that remains after a teardown. The task describes it, and its commands delete it.
type Leftover struct {
	clusterdir.Task
	MayCost bool
}
