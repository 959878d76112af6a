package clusterstatus

import "github.com/strongroom/strongroom/internal/clusterdir"

// reportRelocation says where the machines are whose addresses have changed, and how up would move them.
func (c *collector) reportRelocation() {
	due := c.due().Relocation
	for _, m := range due.Waiting {
		c.differs("%s has the address %s instead of %s.", m.Name, m.Origin(), m.Address)
	}
	for _, m := range due.Arrived {
		c.differs("%s answers at %s, but is no member with that address yet.", m.Name, m.Address)
	}
	for _, m := range due.Unreachable {
		c.differs("%s answers neither at %s nor at an earlier address.", m.Name, m.Address)
	}
	for _, m := range due.Settled {
		c.differs("The directory has not recorded that %s has moved to %s.", m.Name, m.Address)
	}
	switch {
	case due.Refusal != nil:
		c.cannot("up cannot change the addresses", due.Refusal)
	case len(due.Unsettled()) == 0:
	case due.KeepsQuorum:
		c.ask("An admin should move the machines to their new addresses. They keep their disks, and the cluster keeps serving.", c.up())
	default:
		c.ask("An admin should move the cluster to its new addresses. The machines keep their data, and all servers restart together.", c.up())
	}
}

// awaitsRelocation reports whether the unfinished change of addresses explains what a node lacks.
func (c *collector) awaitsRelocation(n clusterdir.Node) bool {
	if n.Serves() {
		return false
	}
	due := c.due().Relocation
	stopsAll := len(due.Unsettled()) > 0 && !due.KeepsQuorum
	return c.view.IsRelocating(n) || stopsAll && n.WaitsForLeader()
}
