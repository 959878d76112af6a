package rack

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/install"
)

const misplacedDisk = "correct mac, bmc and disk in the inventory, or put the disk back into its own machine"

// checkDiskToBoot returns an error if the disk has the node of another machine or of another cluster.
func (m *machine) checkDiskToBoot(f install.Finding) error {
	owner := m.diskOwner(f)
	if !f.Node || owner == m {
		return nil
	}
	if owner != nil {
		return hints.With(fmt.Errorf("its disk has the node of %s", owner.Name), misplacedDisk)
	}
	c := m.diskConfig(f)
	if c == nil {
		return nil
	}
	if c.ClusterName != m.Config.ClusterName {
		return hints.With(fmt.Errorf("its disk has a node of the cluster %q", c.ClusterName),
			misplacedDisk+"; only an inventory of that cluster can erase it")
	}
	host := node.Host(c.ClusterAddr)
	otherMember := func(member operator.Member) bool { return member.Host == host && !m.evidence().Runs(member, false) }
	if slices.ContainsFunc(m.members, otherMember) {
		return hints.With(fmt.Errorf("its disk has the node of the member at %s", host), misplacedDisk)
	}
	return nil
}

// checkDiskToErase returns an error unless the disk is the machine's own, or no other machine can need it. The disk's
// machine runs the installer or is off, so a node that answers now does not run from this disk.
func (m *machine) checkDiskToErase(ctx context.Context, f install.Finding) error {
	runs := func(other *machine) bool {
		n, _ := other.ask(ctx)
		isOutsider := slices.Contains(m.outsiders, other)
		return n != nil && (isOutsider || other.checkNode(n) == nil)
	}
	owner := m.diskOwner(f)
	if !f.Node || owner == m {
		return nil
	}
	if owner != nil && runs(owner) { // The disk is left over from before that machine was replaced.
		return nil
	}
	if err := m.checkDiskToBoot(f); err != nil {
		return err
	}
	if c := m.diskConfig(f); c != nil && !node.Templated(c.ClusterAddr) && len(m.members) == 0 {
		host := node.Host(c.ClusterAddr)
		return hints.With(fmt.Errorf("its disk has the node at %s, and no node answers that could say whether that is a member", host),
			misplacedDisk+"; if you no longer need that node, give "+m.Name+" the address "+host+" in the inventory for this command")
	}
	if other := m.possibleOwner(runs); other != nil {
		return hints.With(errors.New("its disk does not say whose node it has, and it may be that of "+other.Name),
			"check mac and bmc of both machines in the inventory, and start "+other.Name+" first")
	}
	isExamined := f.Selector != "" // The installer of an earlier run may be past that step.
	cutStoppedOwnNode := m.node != nil && m.BMC != nil
	if isExamined || cutStoppedOwnNode {
		return nil
	}
	// If the records are lost and all nodes are silent, nothing even says which machines are members.
	if other := m.confusable(func(other *machine) bool { return !runs(other) }); other != nil {
		return hints.With(errors.New("the installer has not said whose node the disk has, and it may be "+
			"that of "+other.Name), "restore rack.state, or run the command again; if "+other.Name+" has no node "+
			"that you need, take it out of the inventory for this command")
	}
	return nil
}

// diskOwner returns the machine whose record names the disk, or else whose Raft address the disk's node.hcl has, or
// nil.
func (m *machine) diskOwner(f install.Finding) *machine {
	recorded := m.first(func(c *machine) bool { return f.ID != "" && c.record.Disk == f.ID })
	if recorded != nil {
		return recorded
	}
	disk := m.diskConfig(f)
	if disk == nil || node.Templated(disk.ClusterAddr) {
		return nil
	}
	return m.first(func(c *machine) bool {
		return c.Config.ClusterName == disk.ClusterName && c.Config.ClusterAddr == disk.ClusterAddr
	})
}

// diskConfig returns the node.hcl with which the disk was installed, or nil if that is unknown.
func (m *machine) diskConfig(f install.Finding) *node.Config {
	if len(f.Config) == 0 {
		return nil
	}
	image := m.rack.Image
	c, _ := node.Parse("node.hcl", f.Config, node.ImageOf(image.Server.ID, image.Parameters))
	return c
}
