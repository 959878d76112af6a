package backups

import (
	"context"
	"runtime"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
)

// overdue says which of the three steps are needed.
type overdue struct{ backup, copy, rehearsal bool }

// canRehearse is false where the image's server cannot run.
const canRehearse = runtime.GOOS == "linux"

// Plan returns the steps for what is overdue. For a cluster that has yet to start, that is everything.
func Plan(ctx context.Context, r *clusterdir.Run, v clusterdir.View) ([]clusterdir.Step, error) {
	return plan(ctx, r, v, bake.Server)
}

func plan(ctx context.Context, r *clusterdir.Run, v clusterdir.View, server findServer) ([]clusterdir.Step, error) {
	due := overdue{backup: true, copy: true, rehearsal: canRehearse}
	if v.Serves() && !slices.ContainsFunc(v.Nodes, clusterdir.Node.Bootstraps) {
		var err error
		due, err = overdueWork(ctx, r, v)
		if err != nil {
			return nil, err
		}
	}
	var steps []clusterdir.Step
	add := func(title string, do func(context.Context, *clusterdir.Run, clusterdir.View) error) {
		steps = append(steps, clusterdir.Step{Title: title, Do: func(ctx context.Context) error { return withActiveNode(ctx, r, do) }})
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

func overdueWork(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (overdue, error) {
	state, err := observe(r, v)
	if err != nil || state.settings == nil {
		return overdue{}, err
	}
	_, role := r.Access.Person()
	switch {
	case role != operator.Admin && state.awaitsTimer():
		return overdue{}, nil
	case role == operator.Admin && state.overdue() != (overdue{}):
		state.readSinks(ctx, v)
	}
	return state.overdue(), ctx.Err()
}

func (state observedState) overdue() overdue {
	rehearsal := canRehearse && state.needsRehearsal()
	backup := state.needsBackup() || rehearsal // An earlier archive may have other recipients.
	leavesBackupOnNode := backup && !state.settings.InStore
	return overdue{backup: backup, copy: state.needsCopy() || leavesBackupOnNode || rehearsal, rehearsal: rehearsal}
}

// readSinks corrects the nodes' memory, since new machines remember nothing, and a sink may have been exchanged.
func (state *observedState) readSinks(ctx context.Context, v clusterdir.View) {
	offers, _ := state.offers(ctx, v) // The steps report a sink that fails.
	state.taken = operator.BackupEvent{}
	for _, o := range offers {
		state.merge(&state.taken, operator.BackupEvent{At: o.Taken, ClusterID: o.ClusterID})
		if o.Rehearsal != nil {
			state.merge(&state.rehearsed, messages.EventOf(o.ClusterID, *o.Rehearsal))
		}
	}
}
