package cluster

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/vault"
)

// WentOnWithout returns the members of this node's cluster if it has an active node that does not list this node. It
// returns nil if this node is listed, or if it finds no active node.
// members are as for [Joiner.ActiveNode].
func (j *Joiner) WentOnWithout(ctx context.Context, members []string) (ids []string, _ error) {
	clusterID, _, err := FormerMember(j.StateDir, j.Identity.NodeID)
	if err != nil || clusterID == "" {
		return nil, err
	}
	if !j.Session.Possible() {
		return nil, ErrNoToken
	}
	found, _ := j.firstLook(ctx, members)
	actives := slices.DeleteFunc(onlyActive(found), func(c *checked) bool { return c.state.clusterID != clusterID })
	return j.listedWithoutThisNode(ctx, actives)
}

// listedWithoutThisNode returns the ids that the active nodes list, or nil if this node is among them.
func (j *Joiner) listedWithoutThisNode(ctx context.Context, actives []*checked) (ids []string, _ error) {
	for _, c := range actives {
		listed, err := j.listedBy(ctx, c)
		if err != nil {
			return nil, fmt.Errorf("cannot ask the active node %s: %w", c.address, err)
		}
		if slices.Contains(listed, j.Identity.NodeID) {
			return nil, nil
		}
		ids = append(ids, listed...)
	}
	return ids, nil
}

// listedBy returns the ids in an active node's Raft configuration. Unlike [Joiner.members], it waits for a slow login,
// and does not depend on autopilot.
func (j *Joiner) listedBy(ctx context.Context, active *checked) (ids []string, _ error) {
	client := j.clientOf(active)
	if err := j.Session.Keep(ctx, client); err != nil && !j.Session.HasToken() {
		return nil, err
	}
	listed, err := client.RaftConfiguration(ctx, j.Session.Reveal())
	if err != nil {
		j.Session.renewIfRefused(err)
		return nil, fmt.Errorf("cannot list the members: %s", vault.Reason(err))
	}
	for _, m := range listed {
		ids = append(ids, m.ID)
	}
	return ids, nil
}
