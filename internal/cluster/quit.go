package cluster

import (
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/vault"
)

// ErrAlone is the error of a node that finds no other member that keeps the cluster's data.
var ErrAlone = errors.New("no other node of this cluster is active, so this node may have the last copy of the data")

// Quit is [Joiner.Retire] for a node whose data is to be destroyed, and whose server may be down. It returns nil only
// if the cluster goes on without this node. members are as for [Joiner.ActiveNode].
func (j *Joiner) Quit(ctx context.Context, members []string, how Retirement) error {
	if j.LocalState(ctx).Condition.Serves() {
		if s, err := j.members(ctx); err == nil && len(s.Members) == 1 {
			return ErrAlone
		}
		return j.Retire(ctx, how)
	}
	clusterID, _, err := FormerMember(j.StateDir, j.Identity.NodeID)
	if err != nil {
		return err
	}
	if j.activeOf(ctx, clusterID, members) == nil {
		return ErrAlone
	}
	err = j.removeAbsent(ctx, clusterID, members, how)
	if errors.Is(err, errServesAgain) {
		return j.Retire(ctx, how)
	}
	return err
}

// activeOf returns the active node of the cluster with an id, or nil. An empty id matches any cluster of this name.
// The restore of another cluster's backup changes the id, so a cluster that lists this node matches too.
func (j *Joiner) activeOf(ctx context.Context, clusterID string, members []string) *checked {
	actives := j.actives(ctx, members)
	for _, active := range actives {
		if clusterID == "" || active.state.clusterID == clusterID {
			return active
		}
	}
	for _, active := range actives {
		if j.isListedBy(ctx, active) {
			return active
		}
	}
	return nil
}

// isListedBy proves a membership, because no node id is used twice.
func (j *Joiner) isListedBy(ctx context.Context, active *checked) bool {
	if !j.Session.LogsIn() { // The restore has ended a token that was given.
		return false
	}
	visitor := j.through(active)
	visitor.Session = j.Session.forOtherClusters()
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	ids, _ := visitor.listedBy(ctx, active) // Without an answer, the cluster counts as another one.
	return slices.Contains(ids, j.Identity.NodeID)
}

// errServesAgain ends a removal through another server. A node that serves may be active, and must step down first.
var errServesAgain = errors.New("the local server serves again")

// removeAbsent removes this node's peer through the active node. Each attempt searches for that anew, because it may
// leave first.
func (j *Joiner) removeAbsent(ctx context.Context, clusterID string, members []string, how Retirement) error {
	d := j.departure(how.Done)
	d.Tolerate = false // A cluster of three has no tolerance left while this node is absent. See [quorum.State.SafeToDestroy].
	d.StepDown = func(context.Context) error { return quorum.UnsafeError("this node has become the active node") }
	var serves bool
	err := j.retryFor(ctx, how.Wait, how.Waiting, func() error {
		serves = j.LocalState(ctx).Condition.Serves()
		if serves {
			return nil
		}
		active := j.activeOf(ctx, clusterID, members)
		if active == nil {
			// This is not ErrAlone, with which the caller may destroy the data: the others may be holding an election.
			return failed("try again", "the cluster no longer has an active node")
		}
		return j.through(active).tryRemoveAbsent(ctx, d, how)
	})
	if serves {
		return errServesAgain
	}
	return err
}

// tryRemoveAbsent makes one attempt with a joiner from [Joiner.through].
func (j *Joiner) tryRemoveAbsent(ctx context.Context, d *quorum.Removal, how Retirement) error {
	remove := func(ctx context.Context) error {
		if err := quorum.RemovePeer(ctx, activeNode{j}, j.Identity.NodeID); err != nil {
			return failed(tokenHint(err), "cannot remove this node's peer: %s", vault.Reason(err))
		}
		how.Done("removed the peer " + j.Identity.NodeID)
		return nil
	}
	s, err := j.members(ctx)
	_, listed := s.Find(j.Identity.NodeID)
	switch {
	case err != nil:
		return err
	case !listed:
		how.Done("the active node does not list this node")
		return nil
	case how.RiskQuorum:
		return remove(ctx)
	}
	d.API = activeNode{j}
	return j.depart(ctx, d, remove)
}
