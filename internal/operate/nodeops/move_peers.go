package nodeops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// This file tells the members each other's addresses after a [Move]. Both ways can be repeated.

// admissionTime is how long the active node may take to let a new address log in.
const admissionTime = 90 * time.Second

// Rejoin makes a node that has moved a member at its new address, while the others serve. A server has no request that changes
// a peer's address, so the node sets its data aside, and joins with a new id.
func (r Runner) Rejoin(ctx context.Context, moved *nodeclient.Node, nodes []*nodeclient.Node, recoveries leftout.Record) (err error) {
	for range wait.Every(5 * time.Second).For(admissionTime).Attempts(ctx) {
		err = r.tryRejoin(ctx, moved, nodes, recoveries)
		if err == nil || operator.ErrorOf(err).Code != operator.Refused {
			break
		}
		r.Progress(moved, "waiting: "+operator.ErrorOf(err).Message)
	}
	return err
}

func (r Runner) tryRejoin(ctx context.Context, moved *nodeclient.Node, nodes []*nodeclient.Node, recoveries leftout.Record) error {
	members := surveyRaft(ctx, nodes)
	m, _ := first(members, isAt(moved.Address))
	active, found := first(members, func(m Member) bool { return isActive(m) && m.Result.Problem == "" })
	switch {
	case m.Err != nil:
		return m.Err
	case !found:
		return operator.Errorf(operator.Refused, "", "the cluster has no active node")
	case !hasData(m) && !m.Result.Resetting: // An earlier run has reset it.
		return r.startStopped(ctx, []Member{m})
	case !knowsAddresses(active, peersOf([]Member{m})) || m.Result.Resetting:
		return r.Reset(ctx, m, messages.ResetParameters{KeepCopy: true}).Err
	case m.Result.Held:
		return r.recoverAll(ctx, members, recoveries)
	}
	return r.startStopped(ctx, []Member{m})
}

// Reunite gives all members each other's present addresses, by a recovery in which each keeps its data and its id.
func (r Runner) Reunite(ctx context.Context, nodes []*nodeclient.Node, recoveries leftout.Record) error {
	members := surveyRaft(ctx, nodes)
	for _, m := range members {
		if m.Err != nil {
			return hints.With(fmt.Errorf("%s: %w", m.Node.Address, m.Err), withoutMembersHint)
		}
	}
	peers := peersOf(Survivors(members))
	isOutdated := func(m Member) bool { return usable(m) && !knowsAddresses(m, peers) }
	isHeld := func(m Member) bool { return m.Result.Held }
	active, hasActiveNode := first(members, isActive)
	switch {
	case hasActiveNode && isOutdated(active):
		if err := r.stopServing(ctx, members); err != nil {
			return err
		}
		return r.recoverAll(ctx, surveyRaft(ctx, nodes), recoveries)
	case slices.ContainsFunc(members, isHeld), !hasActiveNode && slices.ContainsFunc(members, isOutdated):
		return r.recoverAll(ctx, members, recoveries)
	}
	return r.startStopped(ctx, members)
}

func peersOf(members []Member) []raftdata.Peer {
	var peers []raftdata.Peer
	for _, m := range members {
		peers = append(peers, raftdata.Peer{ID: m.Result.NodeID, Address: m.Result.Address})
	}
	return peers
}

// recoverAll leaves every decision that can lose a write, or leave a member out, to imagebuild node recover.
func (r Runner) recoverAll(ctx context.Context, members []Member, recoveries leftout.Record) error {
	plan, err := NewPlan(members, Request{Action: messages.SetPeers, Recoveries: recoveries})
	if err != nil {
		return hints.With(err, "these flags are those of imagebuild node recover")
	}
	dropsMember := len(plan.Missing)+len(plan.Reset) > 0 || len(plan.Hold) > len(plan.Recover)+len(plan.Release)
	if dropsMember {
		return hints.With(errors.New("not every member answers with usable data"), withoutMembersHint)
	}
	for _, warning := range plan.Warnings {
		r.Progress(members[0].Node, warning)
	}
	return failuresOf(r.Recover(ctx, plan))
}

const withoutMembersHint = "make all members answer; if one is lost for good, go on without it: see imagebuild help lost-quorum"

// stopServing ends the term of an active node that has outlasted the move, because no recovery begins while there is one.
func (r Runner) stopServing(ctx context.Context, members []Member) error {
	serving := where(members, func(m Member) bool { return m.Result.Condition.Serves() })
	return failuresOf(eachOf(ctx, serving, func(ctx context.Context, m Member) Change { return r.ask(ctx, m, operator.Stop, nil) }))
}

func (r Runner) startStopped(ctx context.Context, members []Member) error {
	stopped := where(members, func(m Member) bool { return m.Result.Condition == cluster.Down })
	return failuresOf(eachOf(ctx, stopped, func(ctx context.Context, m Member) Change {
		return r.ask(ctx, m, operator.Restart, messages.StopParameters{})
	}))
}

func failuresOf(changes []Change) error {
	var failures []error
	for _, c := range changes {
		if c.Err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", c.Node.Address, c.Err))
		}
	}
	return errors.Join(failures...)
}
