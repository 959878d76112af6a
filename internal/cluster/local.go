package cluster

import (
	"cmp"
	"context"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/vault"
)

// gate checks this host: it must not be retired, and must have passed stage boot.
func (j *Joiner) gate(ctx context.Context, _ *pass) (State, error) {
	if err := j.notRetired(); err != nil {
		if j.stoppedAsRemoved() { // The node's status goes by this reason.
			return "", removedRefusal()
		}
		return "", err
	}
	if err := j.CheckBoot(ctx); err != nil {
		return "", checkFailed(err)
	}
	return API, nil
}

// notRetired returns a refusal unless it is certain that this node has not been retired.
func (j *Joiner) notRetired() error {
	retired, err := j.marks.read(retiredMark)
	switch {
	case err != nil:
		return refuse("check the file; a retired node is replaced and not used again",
			"cannot tell whether this node is retired: %w", err)
	case retired != nil:
		return refuse("create a new node with a new id and empty data partitions",
			"this node (%s) was retired at %s: %s", retired.NodeID, stamp(retired.At), retired.Why)
	}
	return nil
}

func checkFailed(err error) *Refusal {
	return &Refusal{Kind: ByGate, Reason: err.Error(), hint: hints.Of(hints.With(err, FailedControlsHint))}
}

// api waits until the local server responds.
func (j *Joiner) api(ctx context.Context, p *pass) (State, error) {
	err := until(ctx, j.Limits.API, j.Limits.Pace, 8*j.Limits.Pace, func(ctx context.Context) (bool, error) {
		var err error
		p.own, err = readState(ctx, j.server)
		if err != nil && j.stoppedAsRemoved() {
			return true, removedRefusal()
		}
		if err != nil {
			err = failed(serverLogHint, "the local server does not respond at %s: %s", j.Local, vault.Reason(err))
			j.waiting(err)
			return false, err
		}
		j.markRemoved(false) // Somebody has started it again, and a recovery may have made it a member.
		return true, nil
	})
	return Local, err
}

// local chooses the next step by the state of the local server.
func (j *Joiner) local(ctx context.Context, p *pass) (State, error) {
	j.noteSeal(p.own)
	if p.own.initialized {
		if err := j.checkOrigin(ctx, p.own); err != nil {
			return "", err
		}
	}
	if p.own.removed {
		if err := j.removed(ctx, p, p.own); err != nil {
			return "", err
		}
	}
	switch {
	case p.own.initialized && p.own.sealed:
		return Unseal, nil
	case p.own.initialized:
		return Listed, nil
	}
	if err := j.Origin().NoteEmpty(); err != nil {
		j.Log.WarnContext(ctx, "cannot record that the server has lost its data", "error", err)
	}
	member, err := j.marks.read(memberMark)
	switch {
	case err != nil:
		return "", refuse("check the file; on a node that never joined it can be deleted", "cannot tell whether this node was a member: %w", err)
	case member != nil && member.NodeID == j.Identity.NodeID:
		return "", refuse("run imagebuild node reset for this node; or remove the old peer (sys/storage/raft/remove-peer), and create a node with a new id and empty data partitions",
			"this node (%s) was a member since %s, and its server has no data: the data was wiped or lost", member.NodeID, stamp(member.At))
	}
	return Find, j.admitted(ctx)
}

// admitted returns a refusal while the cloud does not mean this instance to serve.
func (j *Joiner) admitted(ctx context.Context) error {
	if j.Admit == nil {
		return nil
	}
	err := j.Admit(ctx)
	if err == nil {
		return nil
	}
	j.state = Held
	hint := cmp.Or(hints.Of(err), "the node joins by itself when its group puts the instance in service")
	return failed(hint, "this node joins only when its instance is in service: %s", hints.Line(err))
}

// checkRun checks this host once more before the join.
func (j *Joiner) checkRun(ctx context.Context, _ *pass) (State, error) {
	if err := j.passesRun(ctx); err != nil {
		return "", err
	}
	return Join, nil
}

// passesRun repeats the checks of stage run until they pass or time out: the server locks its memory and opens its ports a moment after its start.
// The limit does not interrupt a verification, whose digests the next process would have to begin again.
func (j *Joiner) passesRun(ctx context.Context) error {
	return until(ctx, j.Limits.Listed, 5*j.Limits.Pace, 40*j.Limits.Pace, func(context.Context) (bool, error) {
		if err := j.CheckRun(ctx); err != nil {
			err := checkFailed(err)
			j.waiting(err)
			return false, err
		}
		return true, nil
	})
}
