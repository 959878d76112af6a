package nodeops

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// CheckReset returns an error if a node may have stored writes that its cluster lacks, because a recovery has left it out.
// It asks all nodes of the session. The node itself checks that the cluster has an active node.
func CheckReset(ctx context.Context, session *nodeclient.Session, target Member) error {
	if target.Result.Condition.Serves() {
		return nil
	}
	nodes, err := session.Including(ctx, []*nodeclient.Node{target.Node})
	if err != nil {
		return err
	}
	members := SurveyAll(ctx, nodes, messages.SurveyParameters{Raft: true})
	m := members[0]
	if m.Err != nil {
		return fmt.Errorf("%s: %w", m.Node.Address, m.Err)
	}
	if !hasData(m) {
		return nil
	}
	sameCluster := where(members, func(other Member) bool { return other.Err == nil && other.Result.Cluster == m.Result.Cluster })
	active, found := first(sameCluster, func(other Member) bool { return isActive(other) && other.Result.Problem == "" })
	switch {
	case !found && !seesActiveNode(m) && !m.Result.Held:
		return nil // The node refuses by itself.
	case !found:
		return hints.With(fmt.Errorf("%s may have writes that its cluster lacks, and no active node has answered for a comparison", m.Node.Address),
			"make the active node reachable from this machine, and check it with imagebuild node status; --abandon destroys the data unchecked")
	}
	isOrdinaryMember := !m.Result.Held && active.Result.Raft.Lists(m.Result.NodeID)
	lost := surplusOf(m, withRecordsOfMembers(active, sameCluster))
	if isOrdinaryMember || lost.entries == 0 {
		return nil
	}
	return hints.With(fmt.Errorf("%s %s", m.Node.Address, lost.because),
		"imagebuild node recover --keep "+active.Node.Address+" resets the node and keeps a copy; --abandon destroys the data")
}

// Reset resets a node, and waits until its server runs again. If the node can join a cluster without key holders, it
// also waits for that.
func (r Runner) Reset(ctx context.Context, m Member, p messages.ResetParameters) Change {
	c := r.ask(ctx, m, operator.Reset, p)
	if c.Err != nil {
		return c
	}
	c = r.briefly().confirm(ctx, c, intended)
	if c.Err != nil || c.Result.Condition.Serves() {
		return c
	}
	s, err := nodeclient.Call[messages.Survey](ctx, m.Node, operator.Survey, messages.SurveyParameters{Raft: true}, nodeclient.Options{})
	if err != nil {
		c.Err = fmt.Errorf("%s, but the node no longer answers: %w", c.Result.Summary, err)
		return c
	}
	joinsByItself := s.Joins && s.Leader != "" && s.Seal != "shamir"
	if !joinsByItself {
		return c
	}
	return r.confirm(ctx, c, cluster.Condition.Serves)
}
