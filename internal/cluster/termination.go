package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
	"github.com/strongroom/strongroom/internal/vault"
)

// RetireForTermination is [Joiner.Retire] for a machine that its cloud is about to terminate. It returns nil when the
// cluster needs nothing of this machine, also if the server is down, sealed or uninitialized. The caller repeats it after
// an error. It ignores how.Wait, because the server's state may change at any time.
func (j *Joiner) RetireForTermination(ctx context.Context, how Retirement) error {
	how.Wait = j.Limits.Listed
	own, down := readState(ctx, j.server)
	removed, _ := j.isRemoved(ctx, own)
	wasStopped := down != nil && j.stoppedAsRemoved()
	isUnsealedMember := own.initialized && !own.sealed && !own.removed
	if isUnsealedMember || removed || wasStopped || j.notRetired() != nil {
		return j.Retire(ctx, how)
	}
	clusterID, wasMember, err := FormerMember(j.StateDir, j.Identity.NodeID)
	if err != nil {
		return failed("check the file", "cannot tell whether this node was a member: %w", err)
	}
	if !wasMember && !own.initialized {
		how.Wait = 0 // no peer is expected, so none is waited for
	}
	if !own.initialized && Wanted(j.Identity) {
		defer j.excludeJoin(ctx)()
		own, down = readState(ctx, j.server)
	}
	// Only a node with a join block marks itself before its server gets data.
	neverHadData := !wasMember && Wanted(j.Identity) && !j.Origin().HasJoined()
	empty := down == nil && !own.initialized || down != nil && neverHadData
	member, _ := j.Origin().mark(memberMark) // FormerMember has read it.
	mayHavePeer := member != nil

	// Without an active node, this node's data may be needed for the quorum, or may be the last copy.
	active := j.activeOf(ctx, clusterID, nil)
	if active != nil {
		err = j.removeAbsent(ctx, clusterID, nil, how)
		switch {
		case err == nil:
			return j.markRetired(how.Done, "its machine is terminated")
		case errors.Is(err, errServesAgain):
			return j.Retire(ctx, how)
		}
		active = j.activeOf(ctx, clusterID, nil)
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case empty && !mayHavePeer:
		how.Done("the server has no data that the cluster needs")
		return j.markRetired(how.Done, "its machine is terminated")
	case active != nil && how.Wait > 0:
		return fmt.Errorf("%w, but its peer %s remains: %w", lifecycle.ErrDelayUseless, j.Identity.NodeID, err)
	case active != nil:
		return err // it has only just joined
	case empty:
		return failed(heldHint, "the server has lost its data, and no node is active that could remove its peer")
	case own.removed:
		return failed(heldHint, "the local server reports that it was removed, which may be wrong; %v", ErrAlone)
	case down != nil:
		return failed(heldHint, "the local server does not respond: %s; %v", vault.Reason(down), ErrAlone)
	}
	return failed(heldHint, "the local server is sealed; %v", ErrAlone)
}

const heldHint = "start and unseal the members; if you do not need the data, end the delay in the cloud: " +
	"see imagebuild help retire-block"

// excludeJoin waits for a join that is under way, and keeps another from beginning until unlock is called. It does not
// wait for a bootstrap, which holds the lock for minutes while it waits for the other members.
func (j *Joiner) excludeJoin(ctx context.Context) (unlock func()) {
	unlock = func() {}
	_ = until(ctx, changeTimeout, j.Limits.Pace, 5*j.Limits.Pace, func(context.Context) (bool, error) {
		locked, err := lock(j.LockPath)
		if err == nil {
			unlock = locked
		}
		return err == nil, err
	})
	return unlock
}
