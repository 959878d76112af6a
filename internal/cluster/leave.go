package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// stepDownTimeout is for the election of another active node. The server itself stays out of it for ten seconds.
	stepDownTimeout = 20 * time.Second
	// removedTimeout is for this server to learn that it was removed.
	removedTimeout = 15 * time.Second
	// outcomeTimeout is for learning the outcome of a removal once the caller's time has run out.
	outcomeTimeout = 10 * time.Second
)

// Leave makes an active node step down, and returns in one sentence what was done. That nothing was needed or possible is not an error:
// at a shutdown the server stops next, and gives up leadership as well.
func (j *Joiner) Leave(ctx context.Context) (did string, err error) {
	own, err := readState(ctx, j.server)
	switch {
	case err != nil:
		return "no step-down needed: the local server does not respond", nil
	case !own.initialized || own.sealed || own.removed:
		return "no step-down needed: the local server is not an unsealed member", nil
	case !own.active:
		return "no step-down needed: this node is a standby", nil
	}
	if err := j.token(ctx); err != nil {
		return fmt.Sprintf("cannot step down: %v; the server gives up leadership when it stops", hints.Render(err)), nil
	}
	members, err := j.server.RaftConfiguration(ctx, j.Session.Reveal())
	if err == nil && !slices.ContainsFunc(members, func(m vault.RaftServer) bool { return m.Voter && m.ID != j.Identity.NodeID }) {
		return "no step-down needed: this node is the only voter", nil
	}
	return j.stepDown(ctx)
}

// token logs in, or renews the token when that is due.
func (j *Joiner) token(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	if err := j.Session.Keep(ctx, j.server); err != nil && !j.Session.HasToken() {
		return err
	}
	return nil
}

func (j *Joiner) stepDown(ctx context.Context) (did string, err error) {
	limited, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	if err := j.server.Write(limited, "sys/step-down", j.Session.Reveal(), nil, nil); err != nil {
		return "", failed(tokenHint(err), "cannot step down: %s", vault.Reason(err))
	}
	var next serverState
	err = until(ctx, stepDownTimeout, j.Limits.Pace, j.Limits.Pace, func(ctx context.Context) (bool, error) {
		var err error
		if next, err = readState(ctx, j.server); err != nil {
			return false, err
		}
		return next.followsAnother(j.Identity), nil
	})
	if err != nil {
		return "", failed("check that the other members have a quorum", "stepped down, and no other node became active within %s", stepDownTimeout)
	}
	return "stepped down; the active node is " + next.leader, nil
}

// Retirement is how a node is removed from its cluster for good.
type Retirement struct {
	// Wait is the timeout until the cluster can lose this node; 0: one attempt.
	Wait time.Duration
	// RiskQuorum removes it even if the cluster loses its quorum, and without the retirement lock.
	RiskQuorum bool
	// Done receives each completed step, and Waiting the reason of a wait when it changes.
	Done    func(string)
	Waiting func(error)
}

// ErrRemovalUnconfirmed means that the node may or may not be a member. Its next start asks the active node.
var ErrRemovalUnconfirmed = errors.New("this node has asked for its removal, which the cluster may have carried out")

// Retire removes this node from its cluster for good: it waits until the cluster can lose it and no other node is being retired, steps
// down, removes the peer and marks the data partition.
func (j *Joiner) Retire(ctx context.Context, how Retirement) error {
	retired, err := j.marks.read(retiredMark)
	if err != nil {
		return failed("check the file", "cannot tell whether this node is retired: %w", err)
	}
	if retired != nil {
		how.Done(fmt.Sprintf("this node was already retired at %s", stamp(retired.At)))
		return nil
	}
	own, err := readState(ctx, j.server)
	removed, unconfirmed := j.isRemoved(ctx, own)
	switch {
	case err != nil && j.wasRemoved(ctx):
		return j.markRetired(how.Done, "it had been removed from the cluster")
	case err != nil:
		return failed("start the server, or remove the peer from another member: sys/storage/raft/remove-peer, server_id "+j.Identity.NodeID, "the local server does not respond: %s", vault.Reason(err))
	case removed:
		// The last attempt was interrupted between the removal and the mark.
		return j.markRetired(how.Done, "it had been removed from the cluster")
	case unconfirmed != nil && how.RiskQuorum:
		how.Done("ignored: no active node confirms the removal, so the cluster may still list the peer " + j.Identity.NodeID)
		return j.markRetired(how.Done, "its server reported that it had been removed from the cluster")
	case unconfirmed != nil:
		return unconfirmed
	case !own.initialized || own.sealed:
		return failed("unseal it, or remove the peer from another member: sys/storage/raft/remove-peer, server_id "+j.Identity.NodeID, "the local server is not an unsealed member")
	}
	if err := j.token(ctx); err != nil {
		return failed("see imagebuild help policies for the agent's token", "removing a peer needs a token: %w", err)
	}
	if how.RiskQuorum {
		err = j.forceRetire(ctx, how, own)
	} else {
		d, requested := j.departure(how.Done), serverState{}
		err = j.retryFor(ctx, how.Wait, how.Waiting, func() error { return j.tryRetire(ctx, d, &requested) })
		wasRequested := requested.initialized
		if err != nil && wasRequested {
			return fmt.Errorf("%w: %w", ErrRemovalUnconfirmed, err)
		}
	}
	if err != nil {
		return err
	}
	how.Done("removed the peer " + j.Identity.NodeID)
	return j.markRetired(how.Done, "hostcheck leave --retire")
}

// forceRetire reports what the checks object to, and removes the node all the same.
func (j *Joiner) forceRetire(ctx context.Context, how Retirement, own serverState) error {
	s, err := quorum.GetState(ctx, activeNode{j})
	if err != nil {
		return j.explain(err)
	}
	if err := s.SafeToRemove(j.Identity.NodeID, true); err != nil {
		how.Done("ignored: " + hints.Render(err))
	}
	if len(s.Members) > 1 {
		if err := j.stepDownOnce(ctx, how.Done); err != nil {
			return err
		}
	}
	return j.removeSelf(ctx, own)
}

// retryFor repeats try until it succeeds or the limit is over, and then returns its last error.
func (j *Joiner) retryFor(ctx context.Context, limit time.Duration, waiting func(error), try func() error) error {
	var err error
	var reported string
	for attempt := range wait.Every(5 * j.Limits.Pace).Jittered().For(limit).Attempts(ctx) {
		err = try()
		if err == nil || attempt.Last() {
			return err
		}
		if err.Error() != reported && waiting != nil {
			waiting(err)
		}
		reported = err.Error()
	}
	return err // more useful than the context's
}

// tryRetire makes one attempt. Once an attempt has asked for the removal, requested is the server's state from just before.
func (j *Joiner) tryRetire(ctx context.Context, d *quorum.Removal, requested *serverState) error {
	if own, err := readState(ctx, j.server); err == nil && j.isRemovedSince(ctx, *requested, own) {
		return nil // by the last attempt, whose response was lost
	}
	err := j.depart(ctx, d, func(ctx context.Context) error {
		own, err := readState(ctx, j.server)
		if err != nil {
			return failed("try again", "the local server does not respond: %s", vault.Reason(err))
		}
		*requested = own
		return j.removeSelf(ctx, own)
	})
	// Vault 1.21 hangs for good if it learns of its removal while it forwards a request. The other members know the result.
	if err != nil && requested.initialized && j.tookEffect(ctx, *requested) {
		return nil
	}
	return err
}

// tookEffect reports whether the cluster has carried out a removal that this node asked for. It asks even after the end
// of ctx: a shutdown makes no further attempt, and would leave a removed node without its mark.
func (j *Joiner) tookEffect(ctx context.Context, requested serverState) bool {
	if j.stoppedAsRemoved() || j.isUnlisted(ctx, requested) {
		return true
	}
	if !over(ctx) {
		return false
	}
	err := until(context.WithoutCancel(ctx), outcomeTimeout, j.Limits.Pace, j.Limits.Pace, func(ctx context.Context) (bool, error) {
		// The local server comes first, because the unit that runs at a shutdown reaches no other.
		if j.ownServerShowsRemoval(ctx, requested) {
			return true, nil
		}
		limited, cancel := context.WithTimeout(ctx, searchTimeout)
		defer cancel()
		return j.isUnlisted(limited, requested), nil
	})
	return err == nil
}

// ownServerShowsRemoval needs only the local server. Vault reports its removal. OpenBao does not, but still lists the
// members.
func (j *Joiner) ownServerShowsRemoval(ctx context.Context, requested serverState) bool {
	own, err := readState(ctx, j.server)
	if err != nil {
		return false
	}
	if j.isRemovedSince(ctx, requested, own) {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	return !j.lists(ctx)
}

// wasRemoved reports whether this node has been a member, and the active node no longer lists it. It does not need the local server.
func (j *Joiner) wasRemoved(ctx context.Context) bool {
	if member, err := j.marks.read(memberMark); err != nil || member == nil {
		return false
	}
	return j.stoppedAsRemoved() || j.isUnlisted(ctx, serverState{})
}

// lists reports whether the cluster still lists this node, or cannot be queried.
func (j *Joiner) lists(ctx context.Context) bool {
	members, err := j.server.RaftConfiguration(ctx, j.Session.Reveal())
	return err != nil || slices.ContainsFunc(members, func(m vault.RaftServer) bool { return m.ID == j.Identity.NodeID })
}

func (j *Joiner) markRetired(done func(string), why string) error {
	err := j.marks.write(retiredMark, mark{NodeID: j.Identity.NodeID, At: time.Now().UTC().Truncate(time.Second), Why: why})
	if err != nil {
		return hints.With(fmt.Errorf("the peer is removed, but the data partition could not be marked: %w", err), "do not use this node's data again")
	}
	done("marked the data partition as retired: this node will not join a cluster again")
	return nil
}
