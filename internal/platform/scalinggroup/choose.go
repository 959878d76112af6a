package scalinggroup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
)

// This file chooses the machines that go.

// enoughZones is the least number of zones in which a cluster survives the loss of one.
const enoughZones = 3

// runs reports whether a node id belongs to this machine. The address does not tell, because clouds reuse it.
func (m Machine) runs(nodeID string) bool {
	return m.ID != "" && strings.HasPrefix(strings.ToLower(nodeID), strings.ToLower(m.ID)+"-")
}

// mayStillRun is false for a machine that was erased, and has become another node.
func (m Machine) mayStillRun(nodeID string, v clusterdir.View) bool {
	n := m.node(v)
	isAnotherNode := n.Answers() && m.runs(n.Status.NodeID) && n.Status.NodeID != nodeID
	return m.runs(nodeID) && !isAnotherNode
}

// node returns a node that does not answer if the view lacks the machine.
func (m Machine) node(v clusterdir.View) clusterdir.Node {
	for _, n := range v.Nodes {
		if n.Host() == m.Address {
			return n
		}
	}
	return clusterdir.Node{}
}

func (m Machine) neighbours(all []Machine) []Machine {
	return slices.DeleteFunc(slices.Clone(all), func(other Machine) bool { return other.Zone != m.Zone })
}

func (p *planner) isWished(m Machine) bool { return slices.Contains(p.run.Options.Replace, m.Name) }

func (p *planner) wished() []Machine {
	return slices.DeleteFunc(slices.Clone(p.seen.machines), func(m Machine) bool { return !p.isWished(m) })
}

func (p *planner) isCurrent(n clusterdir.Node) bool {
	return n.Answers() && n.Status.Image.RootHash == p.wanted.RootHash && n.Status.ConfigDigest == node.Digest(p.seen.configFor(n))
}

// leavers returns the machines that go without a successor and with one, each in their order.
func (p *planner) leavers() (surplus, replaced []Machine) {
	staying := slices.Clone(p.seen.machines)
	for len(staying) > 0 {
		m := p.leastNeeded(staying)
		switch {
		case len(staying) > p.wanted.Size:
			surplus = append(surplus, m)
		case p.isWished(m):
			replaced = append(replaced, m)
		}
		staying = slices.DeleteFunc(staying, func(other Machine) bool { return other == m })
	}
	return surplus, replaced
}

func (p *planner) leastNeeded(machines []Machine) Machine {
	return slices.MinFunc(machines, func(a, b Machine) int {
		x := a.node(p.view)
		y := b.node(p.view)
		return cmp.Or(
			first(p.isWished(a), p.isWished(b)),
			first(!x.Serves(), !y.Serves()),
			first(!isVerified(x), !isVerified(y)),
			first(!p.isCurrent(x), !p.isCurrent(y)),
			len(b.neighbours(machines))-len(a.neighbours(machines)),
			first(!keepsShares(x), !keepsShares(y)),
			first(!x.IsActive(), !y.IsActive()),
		)
	})
}

// first sorts true before false.
func first(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func keepsShares(n clusterdir.Node) bool {
	return len(clusterdir.View{Nodes: []clusterdir.Node{n}}.Unfetched()) > 0
}

// crowd returns the machines of a zone that has a majority without need.
func (p *planner) crowd() []Machine {
	if p.account.Zones() < enoughZones || len(p.seen.machines) != p.cluster.Size {
		return nil
	}
	for _, m := range p.seen.machines {
		if crowd := m.neighbours(p.seen.machines); m.Zone != "" && len(crowd) > p.cluster.Size/2 {
			return crowd
		}
	}
	return nil
}

// spreadSteps corrects what a rollout leaves, whose last spare starts before its predecessor's zone is free. It tries once
// for each apply, because the other zones may have no capacity.
func (p *planner) spreadSteps() []clusterdir.Step {
	crowd := p.crowd()
	isUnsettled := func(n clusterdir.Node) bool { return !isVerified(n) || !p.isCurrent(n) }
	if len(crowd) == 0 || p.seen.Spread == p.wanted || !p.view.Serves() || slices.ContainsFunc(p.view.Nodes, isUnsettled) {
		return nil
	}
	m := p.leastNeeded(crowd)
	title := fmt.Sprintf("Take %s out of the cluster, destroy it, and start a machine in another zone.", m.Name)
	return []clusterdir.Step{{Title: title, Replaces: true, Do: func(ctx context.Context) error {
		if err := p.depart(ctx, m, p.cluster.Size-1); err != nil {
			return err
		}
		if err := p.updateRecord(ctx, func(n *record) { n.Spread = p.wanted }); err != nil {
			return err
		}
		return p.apply(ctx)
	}}}
}
