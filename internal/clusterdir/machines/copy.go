package machines

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
)

// This file keeps the nodes of a copy for tests away from all that the original uses.

// isolate returns the node.hcl of a copy. Its server has the original's leases and passwords, and would revoke and rotate them.
func isolate(nodeHCL []byte) []byte {
	doc := parseDocument(nodeHCL)
	for _, block := range doc.root.children("proxy", "logs") {
		block.remove()
	}
	firewall := doc.root.child("firewall")
	firewall.setList("egress", nil)
	firewall.setList("log_receivers", nil)
	if firewall.has("strict_egress") {
		doc.replace(firewall.body.Attributes["strict_egress"].Expr.Range(), "true")
	} else {
		firewall.add("strict_egress = true")
	}
	isolated, _ := doc.result()
	return isolated
}

// checkIsolated finds what [isolate] cannot take out, because a person must say what takes its place.
func (s *Inventory) checkIsolated(r *clusterdir.Run) error {
	if !r.Dir.IsCopy() {
		return nil
	}
	inv, err := s.ForNewMachines(r)
	if err != nil {
		return err
	}
	for _, m := range inv.Machines {
		if err := derived.CheckIsolated(r.Dir, filepath.Base(s.path), m.Config); err != nil {
			return err
		}
		if other := foreignLeader(m.Config.Join, inv.Machines); other != "" {
			return derived.OriginalIsInReach(s.path, "join", other)
		}
	}
	return nil
}

// foreignLeader returns where a node could find a member that is none of the machines, or "".
func foreignLeader(join node.Join, machines []inventory.Machine) string {
	for _, leader := range join.Leaders {
		host := node.Host(leader.Address)
		isAtHost := func(m inventory.Machine) bool { return host == m.Address || host == node.Host(m.Config.APIAddr) }
		if !slices.ContainsFunc(machines, isAtHost) {
			return host
		}
	}
	return cmp.Or(join.SRV, join.AutoJoin)
}
