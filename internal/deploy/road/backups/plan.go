package backups

import (
	"context"
	"runtime"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/deploy/road/bake"
)

// chores are what is overdue.
type chores struct{ backup, copy, rehearsal bool }

// canRehearse is false where the image's server cannot run.
const canRehearse = runtime.GOOS == "linux"

// Plan returns the steps for what is overdue. For a cluster that has yet to start, that is everything.
func Plan(ctx context.Context, r *road.Run, v road.View) ([]road.Step, error) {
	return plan(ctx, r, v, bake.Server)
}

func plan(ctx context.Context, r *road.Run, v road.View, server findServer) ([]road.Step, error) {
	due := chores{backup: true, copy: true, rehearsal: canRehearse}
	if v.Serves() && !slices.ContainsFunc(v.Nodes, road.Node.Bootstraps) {
		var err error
		due, err = overdue(ctx, r, v)
		if err != nil {
			return nil, err
		}
	}
	var steps []road.Step
	add := func(title string, do func(context.Context, *road.Run, road.View) error) {
		steps = append(steps, road.Step{Title: title, Do: func(ctx context.Context) error { return withActiveNode(ctx, r, do) }})
	}
	if due.backup {
		add("Take a backup.", take)
	}
	if due.copy {
		add("Copy the newest backup to "+r.Dir.Path(CopiesDir)+".", copyNewest)
	}
	if due.rehearsal {
		add("Rehearse its restore in a temporary server on this computer.", server.rehearse)
	}
	return steps, nil
}

func overdue(ctx context.Context, r *road.Run, v road.View) (chores, error) {
	k, err := learn(r, v)
	if err != nil || k.settings == nil {
		return chores{}, err
	}
	_, role := r.Access.Person()
	switch {
	case role != operator.Admin && k.awaitsTimer():
		return chores{}, nil
	case role == operator.Admin && k.chores() != (chores{}):
		k.lookIntoSinks(ctx, v)
	}
	return k.chores(), ctx.Err()
}

func (k knowledge) chores() chores {
	rehearsal := canRehearse && k.needsRehearsal()
	backup := k.needsBackup() || rehearsal // An earlier archive may have other recipients.
	leavesBackupOnNode := backup && !k.settings.InStore
	return chores{backup: backup, copy: k.needsCopy() || leavesBackupOnNode || rehearsal, rehearsal: rehearsal}
}

// lookIntoSinks corrects the nodes' memory, since new machines remember nothing, and a sink may have been exchanged.
func (k *knowledge) lookIntoSinks(ctx context.Context, v road.View) {
	offers, _ := k.offers(ctx, v) // The steps report a sink that fails.
	k.taken = operator.BackupEvent{}
	for _, o := range offers {
		k.merge(&k.taken, operator.BackupEvent{At: o.Taken, ClusterID: o.ClusterID})
		if o.Rehearsal != nil {
			k.merge(&k.rehearsed, messages.EventOf(o.ClusterID, *o.Rehearsal))
		}
	}
}
