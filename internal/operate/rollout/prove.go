package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

const (
	// proofRounds is how many writes the new active node has to store, one in each interval.
	proofRounds  = 5
	proofTimeout = 2 * time.Minute
	// maxReturns bounds the step-downs that are to bring the old server back. Raft prefers the oldest member, unless its
	// log is behind at that moment.
	maxReturns = 6
)

// prove makes one attempt to have a new node active, and returns the step that checks it. It is for the last member
// without an agent: a step-down cannot name the successor, and as long as two old servers vote, they pass the
// leadership to each other.
func (r *run) prove(ctx context.Context, c Cluster, old Member) (next step, waitsFor string, err error) {
	if old.Active {
		waitsFor, err = r.underLock(ctx, c, old, r.removal.Run, func(context.Context) error { return nil })
		if errors.Is(err, errStaysActive) {
			err = fmt.Errorf("no new node could become active, so %s is active again and was not removed: %w", old.ID, err)
		}
		if err != nil || waitsFor != "" {
			return nil, waitsFor, err
		}
	}
	return func(ctx context.Context) error {
		err := r.newNodeServes(ctx, old)
		r.proven = err == nil
		if r.proven || ctx.Err() != nil || errors.Is(err, quorum.ErrTakenOver) {
			return err
		}
		r.Print(fmt.Sprintf("the proof has failed: %v", hints.Render(err)))
		if back := r.returnTo(ctx, old); back != nil {
			return hints.With(fmt.Errorf("a new node does not serve as the active node: %w; %s was not removed, but it is "+
				"not active either: %w", err, old.ID, back), "stop the active node's machine if it refuses to step down")
		}
		return fmt.Errorf("a new node does not serve as the active node, so %s is active again and was not removed: %w",
			old.ID, err)
	}, "", nil
}

// newNodeServes checks that one new node stays active, stores writes, and does all that the old servers did.
func (r *run) newNodeServes(ctx context.Context, old Member) error {
	before := r.record.get().Adoption
	var active Member
	rounds := 0
	err := r.untilWithin(ctx, min(r.Timeout, proofTimeout), func(ctx context.Context, c Cluster) (string, error) {
		if c.active().ID != active.ID {
			rounds = 0
		}
		switch active = c.active(); {
		case active.ID == old.ID:
			return "", errors.New("it has given up the leadership")
		case !active.Passes():
			return r.Target.problem(active), nil
		}
		if err := r.record.update(ctx, func(*progress) {}); errors.Is(err, quorum.ErrTakenOver) {
			return "", err
		} else if err != nil {
			rounds = 0
			return hints.Render(err), nil
		}
		if rounds++; rounds > 1 && rounds < proofRounds {
			return "checking that " + active.ID + " serves as the active node", nil
		}
		// The first round compares too, so that a node with shorter lease times is active for seconds only.
		leases, skipped, err := r.service(ctx)
		if err != nil {
			rounds = 0
			return hints.Render(err), nil
		}
		if shorter := leases.Against(before.Leases); len(shorter) > 0 && !r.Target.tolerates(string(failover.Leases)) {
			return "", errors.New(shorter[0].Reason)
		}
		skipped = slices.DeleteFunc(skipped, func(mount string) bool { return slices.Contains(before.Skipped, mount) })
		if len(skipped) > 0 {
			return "", fmt.Errorf("%s has not started the mounts %s", active.ID, strings.Join(skipped, ", "))
		}
		if rounds == 1 {
			return "checking that " + active.ID + " serves as the active node", nil
		}
		return "", nil
	})
	if err == nil && r.Check != nil {
		err = r.Check(ctx, active)
	}
	if err == nil {
		r.Print(active.ID + " is the active node, stores writes, runs every mount and keeps the lease times")
	}
	return err
}

// returnTo makes the active node step down until old is active.
func (r *run) returnTo(ctx context.Context, old Member) error {
	returns := 0
	return r.untilWithin(ctx, min(r.Timeout, proofTimeout), func(ctx context.Context, c Cluster) (string, error) {
		switch m, _ := c.find(old.ID); {
		case m.Active:
			return "", nil
		case !m.serves() || c.state.Tolerance < 1 && len(c.Members) > 2:
			return "the cluster is not healthy enough for a return to " + old.ID, nil
		case returns == maxReturns:
			return "", fmt.Errorf("other nodes have won %d elections", returns)
		}
		returns++
		if err := r.handOver(ctx, c.active()); err != nil {
			return hints.Render(err), nil
		}
		return "returning to " + old.ID, nil
	})
}
