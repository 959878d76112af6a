package rack

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

// This file decides whether a machine block leads to the machine that it means. The inventory is the input that may be
// wrong. The witnesses are the records, the BMC and the nodes that answer. disk.go adds the disk's own word.

// checkIdentity returns an error if the address, the mac or the BMC of the machine block leads to another machine.
func (m *machine) checkIdentity() error {
	return cmp.Or(m.checkAddress(), m.checkOtherMachines(), m.checkOtherRecords())
}

// checkAddress returns an error if the node that has answered does not run on this machine.
func (m *machine) checkAddress() error {
	if m.node == nil {
		return nil
	}
	if m.off() && !m.mayHaveMoved() {
		return hints.With(fmt.Errorf("a node answers at %s, but the BMC %s says that its machine is off", m.Address,
			m.BMC.Address), "correct one of the two addresses in the inventory")
	}
	return m.checkNode(m.node)
}

// checkNode returns an error if the node at the machine's address belongs to another machine or another cluster.
func (m *machine) checkNode(n *operator.NodeStatus) error {
	const correctAddresses = "correct the addresses in the inventory, in DNS or at the DHCP server"
	if owner := m.ownerOf(n); owner != nil && owner != m {
		return hints.With(fmt.Errorf("the node at %s is that of %s", m.Address, owner.Name), correctAddresses)
	}
	otherCluster := n.Cluster != "" && n.Cluster != m.Config.ClusterName
	if otherCluster && !m.record.hasNode(n.NodeID) {
		return hints.With(fmt.Errorf("the node at %s belongs to the cluster %q", m.Address, n.Cluster), correctAddresses)
	}
	otherHardware := len(n.MACs) > 0 && !slices.Contains(n.MACs, m.MAC)
	if otherHardware && !m.mayHaveMoved() {
		return hints.With(fmt.Errorf("the node at %s runs on a machine without the MAC address %s", m.Address, m.MAC),
			"correct mac and bmc, or the node's address, in the inventory")
	}
	return nil
}

// ownerOf returns the machine whose record has the node's id, or else whose node.hcl the node uses, or nil.
func (m *machine) ownerOf(n *operator.NodeStatus) *machine {
	byID := m.first(func(c *machine) bool { return c.record.hasNode(n.NodeID) })
	byConfig := m.first(func(c *machine) bool { return c.configDigest == n.ConfigDigest })
	return cmp.Or(byID, byConfig)
}

// checkOtherMachines returns an error if the hardware has another machine's mac, or runs another machine's node.
func (m *machine) checkOtherMachines() error {
	for _, other := range slices.Concat(m.others(), m.outsiders) {
		if m.lists(other.MAC) {
			return hints.With(fmt.Errorf("the BMC %s lists the MAC address of %s", m.BMC.Address, other.Name),
				"correct the inventory, or the wrong machine would lose its power")
		}
		if other.node == nil || other.node.NodeID == m.nodeID() {
			continue
		}
		if slices.Contains(other.node.MACs, m.MAC) {
			return hints.With(fmt.Errorf("the machine with the MAC address %s runs the node of %s", m.MAC, other.Name),
				"correct mac and bmc, or the node's address, in the inventory")
		}
	}
	return nil
}

// checkOtherRecords returns an error if the hardware has received the secrets of another name. That name need not be
// in the inventory any more.
func (m *machine) checkOtherRecords() error {
	for _, other := range m.others() {
		if !m.fits(other.record) {
			continue
		}
		hint := "correct mac and bmc in the inventory; " + other.recordPath + " shows the right mac of " + other.Name
		if !other.record.proven() {
			hint = "correct mac and bmc in the inventory; if an earlier inventory was the wrong one, delete " + other.recordPath
		}
		return hints.With(fmt.Errorf("its mac or its BMC leads to the machine that is recorded for %s", other.Name), hint)
	}
	for _, former := range m.formers {
		renamed := m.node != nil && former.hasNode(m.node.NodeID)
		outdated := m.fits(m.record) && m.record.Since.After(former.Since)
		if m.fits(former.record) && !renamed && !outdated {
			return hints.With(fmt.Errorf("its mac or its BMC leads to the machine that %s records", former.path),
				"correct mac and bmc in the inventory; if you have renamed the machine, rename that file to "+m.Name+".json")
		}
	}
	return nil
}

// checkOwnRecord returns an error if the machine was installed, and its BMC now describes other hardware. Such a BMC
// is not even asked to switch its machine on.
func (m *machine) checkOwnRecord() error {
	if !m.record.hasSecrets() || m.exchanged() || m.identified() {
		return nil
	}
	otherMACs := len(m.hardware.MACs) > 0
	otherUUID := distinct(m.record.UUID) && distinct(m.hardware.UUID)
	if otherMACs || otherUUID {
		return m.unidentified()
	}
	return nil
}

// checkPowerCut returns an error if the BMC's machine is on, and has not shown that it is this one. The installer's
// call would reveal a mistake, but only after another machine has lost its power.
func (m *machine) checkPowerCut() error {
	if m.BMC == nil || m.off() {
		return nil
	}
	if !m.identified() {
		return m.unidentified()
	}
	startedByUs := m.record.Booted == m.MAC
	if m.newHardware() && !startedByUs {
		return hints.With(fmt.Errorf("the machine with the MAC address %s is on, and is not the recorded one with %s, "+
			"so it may be in use", m.MAC, m.record.MAC),
			"correct mac and bmc in the inventory; new hardware must be off before it takes a machine's place")
	}
	return nil
}

// checkRestart returns an error if a machine that is on, and whose node has not answered, may be a node all the same.
func (m *machine) checkRestart() error {
	if !silent(m.nodeErr) {
		return m.unasked()
	}
	if m.listed() {
		return hints.With(errors.New("it is on, and its cluster lists it as a member"),
			"check that this computer reaches "+m.Address+", and read the machine's console")
	}
	if len(m.outsiders) > 0 {
		return hints.With(fmt.Errorf("it is on, and may be %s, which no machine block describes", m.outsiders[0].Name),
			"correct the addresses in the inventory; if the machine's console shows that it is not in use, shut it down there")
	}
	return m.checkPowerCut()
}

// checkUnseenEnrolment returns an error if the firmware must not be changed before the installer has seen the disk.
func (m *machine) checkUnseenEnrolment() error {
	const reason = "its firmware starts the installer only with the image's certificate, and "
	if !m.identified() {
		return fmt.Errorf(reason+"%w", m.unidentified())
	}
	runs := func(other *machine) bool { return other.node != nil && (m.off() || len(other.node.MACs) > 0) }
	if other := m.possibleOwner(runs); other != nil {
		return hints.With(fmt.Errorf(reason+"nothing shows that it is not the machine of %s", other.Name),
			"start "+other.Name+" first, or enrol the certificate in the firmware's menu (see imagebuild help enrol-keys)")
	}
	return nil
}

// checkBootstrap returns an error if the machine, with an empty disk, would initialise a cluster because its join block
// leads to none of the machines that may have one already.
func (m *machine) checkBootstrap(mayBeMember func(*machine) bool) error {
	if !m.bootstrapsUnasked() {
		return nil
	}
	var members []*machine
	for _, other := range m.siblings() {
		if mayBeMember(other) {
			members = append(members, other)
		}
	}
	if len(members) == 0 || slices.ContainsFunc(members, m.joins) {
		return nil
	}
	return hints.With(errors.New("it has the bootstrap block, and would initialise a second cluster beside that of "+
		members[0].Name), "list all members in its join block, or remove its bootstrap block")
}

// bootstrapsUnasked reports whether the node would initialise a cluster without asking every other machine first.
func (m *machine) bootstrapsUnasked() bool {
	c := m.Config
	discovers := c.Join.AutoJoin != "" || c.Join.SRV != ""
	if !c.IsFounder() || discovers {
		return false
	}
	for _, leader := range c.Join.Leaders {
		named := m.first(func(other *machine) bool { return other.hasHost(node.Host(leader.Address)) })
		if named == nil { // It may be a load balancer, which leads to all of them.
			return false
		}
	}
	return slices.ContainsFunc(m.siblings(), func(other *machine) bool { return !m.joins(other) })
}

// joins reports whether the machine's join block names another machine.
func (m *machine) joins(other *machine) bool {
	return slices.ContainsFunc(m.Config.Join.Leaders, func(l node.Leader) bool { return other.hasHost(node.Host(l.Address)) })
}

// mayBeMember reports whether anything suggests that the machine has a cluster's data.
func (m *machine) mayBeMember() bool {
	if m.node != nil {
		return m.node.Server.State != operator.ServerUninitialized
	}
	return m.record.Stage == installed || m.record.Leaving || m.listed()
}

// possibleOwner returns another machine that may be a member, and whose hardware this may be because nothing proves
// the opposite. elsewhere reports whether a machine's node is known to run on other hardware.
func (m *machine) possibleOwner(elsewhere func(*machine) bool) *machine {
	return m.confusable(func(other *machine) bool { return other.mayBeMember() && !elsewhere(other) })
}

// confusable returns another machine that matches, and that no record tells apart from this hardware, or nil.
func (m *machine) confusable(matches func(*machine) bool) *machine {
	provenOwn := m.record.proven() && !m.exchanged()
	if provenOwn || m.runsOwnNode() {
		return nil
	}
	for _, other := range slices.Concat(m.others(), m.outsiders) {
		// A proven record names other hardware, or checkOtherRecords would have failed.
		if !other.record.proven() && matches(other) {
			return other
		}
	}
	return nil
}

// runsOwnNode reports whether the node at the machine's address has named the machine's mac as its own.
func (m *machine) runsOwnNode() bool { return m.node != nil && slices.Contains(m.node.MACs, m.MAC) }

// identified reports whether the BMC has named something that the machine block or the record expects.
func (m *machine) identified() bool {
	return m.lists(m.MAC) || m.hasUUID(m.record.UUID) || m.hardware.HasSerial(m.Serial)
}

// unidentified does not repeat the BMC's serial number, which would be the wrong one to copy into the inventory.
func (m *machine) unidentified() error {
	h := m.hardware
	return hints.With(fmt.Errorf("the BMC %s may belong to another machine: its %s %s does not list the MAC address %s",
		m.BMC.Address, h.Manufacturer, h.Model, m.MAC), "correct the BMC's address or mac; if both are right, set serial "+
		"to the number on the machine's label, or remove the bmc block and start the machine by hand")
}

// fits reports whether the machine block or its BMC names the hardware that has received a record's secrets.
func (m *machine) fits(r record) bool {
	return r.hasSecrets() && (r.MAC == m.MAC || m.lists(r.MAC) || m.hasUUID(r.UUID))
}

// exchanged reports whether the inventory names another mac than the record.
func (m *machine) exchanged() bool { return m.record.hasSecrets() && m.record.MAC != m.MAC }

// newHardware reports whether the whole machine is another one than in the record, and not only its network port.
func (m *machine) newHardware() bool { return m.record.hasSecrets() && !m.fits(m.record) }

// mayHaveMoved reports whether the machine's old node may still run on the hardware that "replace" takes over from.
func (m *machine) mayHaveMoved() bool { return m.exchanged() || m.record.Stage == erasing }
