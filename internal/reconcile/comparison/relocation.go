package comparison

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
)

// Relocation says how the machines get the addresses that the inventory has changed.
type Relocation struct {
	// Settled machines are members at their new addresses. Only their records are left to change.
	Settled []clusterdir.Relocation
	// Arrived machines answer at their new addresses, Waiting ones at an earlier one, and Unreachable ones at none.
	Arrived, Waiting, Unreachable []clusterdir.Relocation
	// KeepsQuorum means that the other members serve while these move one at a time. Otherwise all servers restart together.
	KeepsQuorum bool
	// Refusal says why no machine may move. It may be nil.
	Refusal error

	configured []string // by name
}

// IsConfigured is [HasNewConfig] at the time of the comparison.
func (c Relocation) IsConfigured(m clusterdir.Relocation) bool {
	return slices.Contains(c.configured, m.Name)
}

// HasNewConfig reports whether a node is at its new address, and has kept the node.hcl for it.
func HasNewConfig(ctx context.Context, r *clusterdir.Run, m clusterdir.Relocation) bool {
	if !m.HasArrived() || m.Node.Status.IsReloading() || m.Node.Status.ConfigureError != "" {
		return false
	}
	wanted, err := r.Provider.NodeConfig(ctx, r, m.Node) // The step that sends the file reports the error.
	return err == nil && node.Digest(wanted) == m.Node.Status.ConfigDigest
}

// Unsettled returns the machines that are no members at their new addresses yet.
func (c Relocation) Unsettled() []clusterdir.Relocation {
	return slices.Concat(c.Arrived, c.Unreachable, c.Waiting)
}

// RelocationOf decides by the nodes' answers alone, so that status says what up would do.
func RelocationOf(ctx context.Context, r *clusterdir.Run, v clusterdir.View) Relocation {
	var c Relocation
	for _, m := range v.Relocations {
		switch {
		case m.IsSettled():
			c.Settled = append(c.Settled, m)
		case m.HasArrived():
			c.Arrived = append(c.Arrived, m)
		case m.Node.Answers():
			c.Waiting = append(c.Waiting, m)
		default:
			c.Unreachable = append(c.Unreachable, m)
		}
		if HasNewConfig(ctx, r, m) {
			c.configured = append(c.configured, m.Name)
		}
		c.Refusal = errors.Join(c.Refusal, checkRelocation(r, v, m))
	}
	c.KeepsQuorum = othersAreQuorum(v, c.Unsettled())
	c.Refusal = errors.Join(c.Refusal, c.checkOthersAnswer(v))
	return c
}

// othersAreQuorum counts the voters that serve and stay. A node leaves its cluster only if two of them remain.
func othersAreQuorum(v clusterdir.View, moving []clusterdir.Relocation) bool {
	voters := slices.DeleteFunc(slices.Clone(v.Members()), func(m operator.Member) bool { return !m.Voter })
	staying := v.Select(func(n clusterdir.Node) bool {
		moves := slices.ContainsFunc(moving, func(m clusterdir.Relocation) bool { return m.Name == n.Name })
		return n.Serves() && !moves && slices.ContainsFunc(voters, func(m operator.Member) bool { return m.NodeID == n.Status.NodeID })
	})
	return len(staying) >= max(2, len(voters)/2+1)
}

func checkRelocation(r *clusterdir.Run, v clusterdir.View, m clusterdir.Relocation) error {
	switch {
	case m.IsObstructed:
		// A server at the address of one of its own peers would count its vote twice.
		return hints.With(fmt.Errorf("%s cannot get the address %s, which another node has", m.Name, m.Address),
			"correct its address and its mac; to hand an address on, first move its machine to a free one")
	case !m.Node.Answers() && v.IsLeftOutAt(m.Earlier...):
		return v.LeftOut(r.Dir, m.Name)
	}
	return nil
}

// checkOthersAnswer keeps a move from stopping a cluster whose servers could not all be restarted afterwards.
func (c Relocation) checkOthersAnswer(v clusterdir.View) error {
	if c.KeepsQuorum || len(c.Waiting) == 0 {
		return nil
	}
	silent := v.Select(func(n clusterdir.Node) bool { return !n.Answers() && !v.IsRelocating(n) && v.MayBeMember(n) })
	if len(silent) == 0 {
		return nil
	}
	return hints.With(fmt.Errorf("the new addresses need a restart of all members, and there is no answer from %s", clusterdir.List(silent)),
		"bring that back first; if it is lost for good, write the old addresses again, and replace or remove it")
}
