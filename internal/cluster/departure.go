package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/vault"
)

const lockHint = "enable the engine, vault secrets enable -path=strongroom -version=2 kv, and give the agents' token the policy strongroom-agent (see imagebuild help policies)"

// departure returns this node's departure, which reports a step-down to done.
func (j *Joiner) departure(done func(string)) *quorum.Removal {
	return &quorum.Removal{
		API: j.departureAPI(), Member: j.Identity.NodeID, Tolerate: true, Expiry: j.Limits.Lock, Pace: 2 * j.Limits.Pace, Log: j.Log,
		Start:    j.ServerStart,
		StepDown: func(ctx context.Context) error { return j.stepDownOnce(ctx, done) },
	}
}

// lockTries bounds the audited requests for a lock that the node cannot read or write.
const lockTries = 3

// ServerRestarted is [Joiner.Retry], and has the joiner look for the lock of that restart.
func (j *Joiner) ServerRestarted() {
	j.lockTriesLeft.Store(lockTries)
	j.Retry()
}

// freeLockOfEarlierStart spares the next node the wait for the lock under which this one has stopped its server.
func (j *Joiner) freeLockOfEarlierStart(ctx context.Context) {
	if j.lockTriesLeft.Load() == 0 || !j.Session.Possible() || j.token(ctx) != nil {
		return
	}
	left := j.lockTriesLeft.Add(-1)
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	if err := j.departure(func(string) {}).ReleaseEarlierStart(ctx); err != nil {
		j.Log.DebugContext(ctx, "cannot look for this node's lock, which expires by itself", "error", err)
		return
	}
	j.lockTriesLeft.CompareAndSwap(left, 0) // The server may have restarted again.
}

// depart makes one attempt to run act, which costs the cluster this voter.
func (j *Joiner) depart(ctx context.Context, d *quorum.Removal, act func(context.Context) error) error {
	if err := j.token(ctx); err != nil {
		return failed("see imagebuild help policies for the agent's token", "removing a peer needs a token: %w", err)
	}
	return j.explain(d.Run(ctx, act))
}

// explain turns the errors of package quorum into refusals with a hint.
func (j *Joiner) explain(err error) error {
	var request *quorum.RequestError
	switch {
	case errors.As(err, new(quorum.UnsafeError)):
		return &Refusal{Kind: ByQuorum, Final: true, Reason: err.Error(),
			hint: "check the other voters and try again when all are healthy, or add one first; hostcheck leave --retire --risk-quorum leaves anyway"}
	case errors.As(err, new(quorum.LockedError)):
		return &Refusal{Kind: ByLock, Reason: err.Error(),
			hint: fmt.Sprintf("wait until that node has left, or %s after it stopped renewing the lock", j.Limits.Lock)}
	case quorum.NoAccess(err):
		return failed(lockHint, "%w", err)
	case errors.As(err, &request):
		return failed(tokenHint(err), "%w", err)
	}
	return err
}

// stepDownOnce steps down if this node is active.
func (j *Joiner) stepDownOnce(ctx context.Context, done func(string)) error {
	own, err := readState(ctx, j.server)
	if err != nil || !own.active {
		return nil //nolint:nilerr // the next request fails as well
	}
	did, err := j.stepDown(ctx)
	if err == nil {
		done(did)
	}
	return err
}

// removeSelf removes this node's peer, and returns when its own server reports it. before is the server's state until now.
func (j *Joiner) removeSelf(ctx context.Context, before serverState) error {
	failure := quorum.RemovePeer(ctx, activeNode{j}, j.Identity.NodeID)
	// The response may be lost, since the server that forwards it is the one that is removed: its state decides.
	err := until(ctx, removedTimeout, j.Limits.Pace, j.Limits.Pace, func(ctx context.Context) (bool, error) {
		now, err := readState(ctx, j.server)
		if err != nil { // The agent stops a removed server.
			if failure == nil || j.stoppedAsRemoved() {
				return true, nil
			}
			return false, err
		}
		if failure != nil {
			return j.isRemovedSince(ctx, before, now) || !j.lists(ctx), nil
		}
		return now.removed || now.sealed || !j.lists(ctx), nil
	})
	if err == nil {
		return nil
	}
	if failure != nil {
		err = failure
	}
	return failed("try again; the node is not marked as retired", "cannot remove this node's peer: %s", vault.Reason(err))
}
