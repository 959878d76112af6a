package change

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// SnapshotRequestPath asks the next run of hostcheck snapshot for a snapshot, even if none is due. That run removes it.
const SnapshotRequestPath = "/run/hostcheck/snapshot-requested"

// snapshot has the timer's own unit take the snapshot, so that two runs never overlap and only that unit gets the
// credentials of the sinks. A sink that has failed is part of the result.
func (n *Node) snapshot(ctx context.Context, call *worker.Call, _ struct{}) (snapshot.Result, error) {
	var none snapshot.Result
	j, err := n.Joiner()
	if err != nil {
		return none, refused(err)
	}
	if j.Identity.Snapshot == nil {
		return none, operator.ErrNoSnapshotBlock
	}
	if own := j.LocalState(ctx).Condition; own != cluster.Active {
		return none, operator.Errorf(operator.Refused, "select all members, and the client finds the active node",
			"only the active node takes snapshots, and this server is %s", own.InWords())
	}
	if err := n.mark(SnapshotRequestPath); err != nil {
		return none, err
	}
	call.Progress("taking a snapshot")
	failure := n.Units.Run(ctx, snapshotUnit)
	if n.has(SnapshotRequestPath) { // that run had begun before the request
		failure = n.Units.Run(ctx, snapshotUnit)
	}
	const hint = "imagebuild node logs --unit " + snapshotUnit + " shows why"
	if n.has(SnapshotRequestPath) || ctx.Err() != nil {
		return none, hints.With(errors.Join(errors.New("no snapshot was taken"), failure), hint)
	}
	result, err := snapshot.ReadResult(n.path(snapshot.ResultPath))
	switch {
	case err != nil:
		return none, err
	case result != nil && result.Error != "":
		return none, hints.With(errors.New(result.Error), result.Hint)
	case result == nil, failure != nil && !anyFailed(*result): // the result is that of an earlier run
		return none, hints.With(errors.Join(errors.New("the snapshot did not finish"), failure), hint)
	case !result.Active:
		return none, operator.Errorf(operator.Refused, "try again", "this node is no longer the active node")
	}
	return *result, nil
}

// Backup takes a snapshot for another operation.
func (n *Node) Backup(ctx context.Context, call *worker.Call) (snapshot.Result, error) {
	return n.snapshot(ctx, call, struct{}{})
}

func anyFailed(r snapshot.Result) bool {
	for _, s := range r.Sinks {
		if s.Error != "" {
			return true
		}
	}
	return false
}
