package nodeclient

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
)

// maxMembers limits the number of addresses that one node can make the client connect to.
const maxMembers = 64

// Members returns all nodes of the cluster, with their status or the reason why they have none. They are the nodes of
// the context and the members that those name, which it saves, so that it also finds them when there is no leader.
func (s *Session) Members(ctx context.Context) ([]Outcome[operator.NodeStatus], error) {
	if len(s.entries()) == 0 {
		return nil, hints.With(errors.New("the context has no nodes"), "add one with imagebuild node context set NAME --node ADDRESS")
	}
	asked := map[string]Outcome[operator.NodeStatus]{}
	askNew := func() {
		var addresses []string
		for _, e := range s.entries() {
			if _, done := asked[e.Address]; !done {
				addresses = append(addresses, e.Address)
			}
		}
		nodes, _ := s.Nodes(addresses...) // the addresses of a context are valid
		for _, o := range Each(ctx, nodes, Status) {
			asked[o.Node.Address] = o
		}
	}
	askNew()
	var lists []operator.Members
	for _, e := range s.entries() {
		if members := asked[e.Address].Result.Members; members != nil && len(members.List) <= maxMembers {
			lists = append(lists, *members)
			s.learnMemberNames(members.List)
		}
	}
	s.remember(func(c *Context) { c.reconcile(lists, func(e Entry) bool { return asked[e.Address].Err == nil }) })
	askNew()
	var out []Outcome[operator.NodeStatus]
	for _, e := range s.entries() {
		out = append(out, asked[e.Address])
	}
	return out, ctx.Err()
}

// Including returns some nodes, followed by all others that [Session.Members] finds.
func (s *Session) Including(ctx context.Context, nodes []*Node) ([]*Node, error) {
	// A node that answers enters the context, and displaces the address that it had before.
	Each(ctx, nodes, func(ctx context.Context, n *Node) (operator.Hello, error) { return n.Hello(ctx) })
	if len(s.entries()) == 0 {
		return nodes, ctx.Err()
	}
	members, err := s.Members(ctx)
	all := slices.Clone(nodes)
	for _, m := range members {
		if !slices.Contains(all, m.Node) {
			all = append(all, m.Node)
		}
	}
	return all, err
}

// Status requests the status of a node. It refuses a node that is older than [feature.Oldest], so that no caller has to
// know what such a node reports.
func Status(ctx context.Context, n *Node) (operator.NodeStatus, error) {
	status, err := Call[operator.NodeStatus](ctx, n, operator.Status, nil, Options{})
	if err != nil {
		return status, err
	}
	if err := status.Image.FeatureLevel.Check("the node"); err != nil {
		return status, err
	}
	status.Received = time.Now()
	n.learnRecoveries(status)
	n.readUnitErrors(ctx, status.Units)
	return status, nil
}

// RefuseTooOld returns the refusal of the first node that is older than [feature.Oldest]. It ignores all other errors.
func RefuseTooOld(statuses []Outcome[operator.NodeStatus]) error {
	for _, o := range statuses {
		if errors.Is(o.Err, feature.ErrTooOld) {
			return fmt.Errorf("%s: %w", o.Node.Address, o.Err)
		}
	}
	return nil
}

// reconcile adds the members that the context lacks. If a leader has confirmed a list, only such lists count, and
// discovered nodes that are in none of them and do not answer are removed.
func (c *Context) reconcile(lists []operator.Members, answers func(Entry) bool) {
	current := slices.ContainsFunc(lists, func(l operator.Members) bool { return l.Current })
	listed := map[string]bool{} // by address
	for _, l := range lists {
		if current && !l.Current {
			continue
		}
		for _, m := range l.List {
			if i := slices.IndexFunc(c.Nodes, func(e Entry) bool { return e.NodeID == m.NodeID }); i >= 0 && m.NodeID != "" {
				if answers(c.Nodes[i]) || !current {
					listed[c.Nodes[i].Address] = true
					continue
				}
			}
			address, err := c.Address(m.Host)
			if err != nil {
				continue
			}
			listed[address] = true
			if !slices.ContainsFunc(c.Nodes, func(e Entry) bool { return e.Address == address }) {
				c.Nodes = append(c.Nodes, Entry{Address: address, Discovered: true})
			}
		}
	}
	if current {
		if !slices.ContainsFunc(c.Nodes, func(e Entry) bool { return listed[e.Address] && !answers(e) }) {
			c.Moved = nil // every member has been found
		}
		c.Nodes = slices.DeleteFunc(c.Nodes, func(e Entry) bool { return e.Discovered && !listed[e.Address] && !answers(e) })
	}
}
