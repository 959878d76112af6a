package cluster

import (
	"context"
	"errors"
	"slices"
)

// removed returns a refusal if this node was removed from its cluster. It returns nil if the server's report may be outdated (see vault.Removed):
// the active node lists this node, or it cannot be queried and a restart of the server has not been tried yet.
func (j *Joiner) removed(ctx context.Context, p *pass, own serverState) error {
	listed, err := j.clusterLists(ctx, own)
	if err == nil && !listed {
		return removedRefusal()
	}
	if !listed && !j.mayRestart(own) {
		// After a power cut, a member can report this until the election, and the cluster may need its data for that.
		return refuse("wait until the cluster has an active node, because the server may be wrong; if it still reports this five minutes later, "+
			removedRefusal().hint, RemovedReason+", according to its server alone")
	}
	p.staleRemoval = true
	j.Log.WarnContext(ctx, "the server reports that it was removed, which may be outdated: waiting for its connection to the active node", "leader_lists_it", listed, "issue", slowReplay)
	return nil
}

// mayRestart reports whether a restart could help a server that sealed itself because it seemed to be removed: auto-unseal runs at its start only.
// One restart is enough to know.
func (j *Joiner) mayRestart(own serverState) bool {
	return own.reportsRemoved && own.sealed && own.seal != "shamir" && j.Restart != nil && !j.restarted
}

// slowReplay is the upstream bug by which a server reports a removal that never happened.
const slowReplay = "hashicorp/vault#32099"

// clusterLists reports whether the active node of this node's cluster lists this node. own is the last state of the
// local server, which may hang by now.
func (j *Joiner) clusterLists(ctx context.Context, own serverState) (listed bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	clusterID, _, err := FormerMember(j.StateDir, j.Identity.NodeID)
	if err != nil {
		return false, err
	}
	active := j.activeOf(ctx, clusterID, []string{own.leader})
	if active == nil {
		return false, errors.New("none was found")
	}
	ids, err := j.listedBy(ctx, active)
	return slices.Contains(ids, j.Identity.NodeID), err
}

// isUnlisted reports whether the active node of this node's cluster has answered, and does not list this node.
func (j *Joiner) isUnlisted(ctx context.Context, own serverState) bool {
	listed, err := j.clusterLists(ctx, own)
	return err == nil && !listed
}

// isRemoved reports whether the server says that it was removed, and the cluster agrees. It returns an error if the cluster cannot
// be asked. A node that may not ask believes its server if there is an active node, because then no election depends on it.
func (j *Joiner) isRemoved(ctx context.Context, own serverState) (bool, error) {
	if !own.removed {
		return false, nil
	}
	listed, err := j.clusterLists(ctx, own)
	mayNotAsk := errors.Is(err, ErrNoToken) || errors.As(err, new(deniedLoginError))
	if err != nil && !mayNotAsk {
		return false, unconfirmedRemoval(err)
	}
	return !listed, nil
}

func unconfirmedRemoval(cause error) *Refusal {
	return failed("try again when this node reaches an active node through its join block; "+
		"if you know that its peer is gone, hostcheck leave --retire --risk-quorum marks the node as retired",
		"the server reports that it was removed, which may be wrong, and no active node confirms it: %w", cause)
}

// isRemovedSince reports whether this node's own request has removed it. A report that is newer than the request needs no
// confirmation. before is the server's state at the request, and zero if there has been none.
func (j *Joiner) isRemovedSince(ctx context.Context, before, now serverState) bool {
	if now.removed && before.initialized && !before.reportsRemoved {
		return true
	}
	removed, _ := j.isRemoved(ctx, now)
	return removed
}
