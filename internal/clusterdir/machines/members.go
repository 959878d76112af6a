package machines

import (
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
)

// Runs reports whether a member is the node of one of some machines.
func Runs(member operator.Member, among ...inventory.Machine) bool {
	return slices.ContainsFunc(among, func(m inventory.Machine) bool {
		return slices.Contains(Hosts(m), member.Host)
	})
}

// Hosts returns the hosts under which the cluster may list a machine.
func Hosts(m inventory.Machine) []string { return []string{m.Address, node.Host(m.Config.ClusterAddr)} }

// CheckMembers returns an error for each member that is neither in the inventory nor about to be removed.
func (s *Inventory) CheckMembers(v clusterdir.View, isFormer func(operator.Member) bool) error {
	if s.Cluster().Adopted { // Its earlier servers are members too.
		return nil
	}
	var unknown []error
	for _, member := range v.Members() {
		if Runs(member, s.Written.Machines...) || isFormer(member) {
			continue
		}
		unknown = append(unknown, hints.With(fmt.Errorf("no machine block describes the member at %s", member.Host),
			"pull the directory, or restore its block and its address in "+s.Written.Path+"; if the machine is gone for good, run "+
				clusterdir.Quote("vault", "operator", "raft", "remove-peer", member.NodeID)))
	}
	return errors.Join(unknown...)
}
