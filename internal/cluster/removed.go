package cluster

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/vault"
)

// removed returns a refusal if this node was removed from its cluster. It returns nil if the server's report may be outdated (see vault.Removed):
// the active node lists this node, or it cannot be queried and a restart of the server has not been tried yet.
func (j *Joiner) removed(ctx context.Context, p *pass, own serverState) error {
	listed, known := j.leaderLists(ctx, own)
	const reason = "this node was removed from its cluster"
	const hint = resetHint + ": a removed id cannot join again (see imagebuild help reset-node)"
	if known && !listed {
		return refuse(hint, reason)
	}
	if !listed && !j.mayRestart(own) {
		// After a power cut, a member can report this until the election, and the cluster may need its data for that.
		return refuse("wait until the cluster has an active node, because the server may be wrong; if it still reports this five minutes later, "+hint,
			reason+", according to its server alone")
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

// leaderLists reports whether the active node lists this node; known is false if it cannot be queried.
func (j *Joiner) leaderLists(ctx context.Context, own serverState) (listed, known bool) {
	if !j.Session.Possible() {
		return false, false
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	candidates, _ := find(ctx, j.Identity, j.Resolver, j.Discover)
	if own.leader != "" {
		candidates = append(candidates, candidate{own.leader, j.Identity.Join.ServerName, j.Identity.CA})
	}
	leader, _ := choose(ctx, j.Identity, candidates, j.expected(own))
	if leader == nil {
		return false, false
	}
	client := j.clientOf(leader)
	if err := j.Session.Keep(ctx, client); err != nil && !j.Session.HasToken() {
		return false, false
	}
	members, err := client.RaftConfiguration(ctx, j.Session.Reveal())
	return slices.ContainsFunc(members, func(m vault.RaftServer) bool { return m.ID == j.Identity.NodeID }), err == nil
}

// isRemoved reports whether the server's report of its removal can be believed: the active node does not list this node. A node that
// has no token to ask with believes it if the cluster has an active node, so that at least no election depends on it.
func (j *Joiner) isRemoved(ctx context.Context, own serverState) bool {
	if !own.removed {
		return false
	}
	if !j.Session.Possible() {
		return len(j.actives(ctx, nil)) > 0
	}
	listed, known := j.leaderLists(ctx, own)
	return known && !listed
}

// isRemovedSince is [Joiner.isRemoved] after this node has requested its own removal. A report that is newer than the request needs
// no confirmation. before is the server's state at the request, and zero if there has been none.
func (j *Joiner) isRemovedSince(ctx context.Context, before, now serverState) bool {
	isNews := before.initialized && !before.reportsRemoved
	return now.removed && isNews || j.isRemoved(ctx, now)
}
