package platform

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
)

// Machine is what a platform knows about one machine, which need not exist yet.
type Machine struct {
	Name    string
	Address string
	// Hosts are those under which the cluster may list its node. They are empty where addresses are reused.
	Hosts []string
	// HasNodeID reports whether a node id is this machine's. Only the existing machines of a [Group] require it.
	HasNodeID func(string) bool

	Power Power
	Stage Stage
	// MayHaveData is false only if no disk has to be destroyed or abandoned before a restore.
	MayHaveData bool
	// IsCurrent means that its node runs with what a new machine would get in this run.
	IsCurrent bool
	// ForRestore means that an interrupted restore may have created it.
	ForRestore bool
	// Surplus means that the directory no longer describes it.
	Surplus bool
	// Elsewhere means that a restore needs neither its hardware nor its MAC address, and that the platform cannot say whether
	// it exists. It may be lost, or serve the original of a copy.
	Elsewhere bool
	// Dismissed means that its [Group] no longer counts it, although its disk exists. The cluster may still need it.
	Dismissed bool
	// Conflicts marks a surplus machine that has never started, and whose name or MAC address a new machine needs.
	Conflicts bool
	// IsBeingReplaced means that a user is carrying out its replacement, so that --replace-machine must not begin another.
	IsBeingReplaced bool
	Zone            string

	// Problem blocks the plan, and Warning is shown in it, unless the plan destroys the machine. Unlike
	// [Listing.Refusal], it still allows the replacement of another machine.
	Problem error
	Warning string
}

// Power is the state of a machine, apart from its node.
type Power int

// The power states. Unknown means that the platform cannot be asked, or had no reason to ask.
const (
	Unknown Power = iota
	Absent
	Off
	On
)

// Stage says how much of a machine's creation is left.
type Stage int

// The stages.
const (
	Started   Stage = iota // nothing: its node has had a certificate
	Starting               // the wait for its node, and the first certificate
	Missing                // everything
	Successor              // whatever [Driver.Destroy] leaves to do when it replaces a machine; only the planner sets it
)

// FromInventory returns what an inventory's entry for new machines says. The platform adds the rest.
func FromInventory(m inventory.Machine, v clusterdir.View) Machine {
	n := v.NodeAt(m.Address)
	return Machine{Name: m.Name, Address: m.Address, Hosts: []string{m.Address, node.Host(m.Config.ClusterAddr)},
		IsCurrent: n.Answers() && n.Status.ConfigDigest == node.Digest(m.NodeHCL)}
}

// Runs reports whether a member is the machine's node. The host counts too, because a reset gives a node another id.
func (m Machine) Runs(member operator.Member) bool {
	isItsHost := func(host string) bool { return strings.EqualFold(host, member.Host) }
	return m.isRecordedAs(member.NodeID) || slices.ContainsFunc(m.Hosts, isItsHost)
}

func (m Machine) isRecordedAs(id string) bool { return m.HasNodeID != nil && m.HasNodeID(id) }

// Select returns the machines that match.
func Select(machines []Machine, matches func(Machine) bool) []Machine {
	return slices.DeleteFunc(slices.Clone(machines), func(m Machine) bool { return !matches(m) })
}

// Names returns the names of machines.
func Names(machines []Machine) []string {
	var names []string
	for _, m := range machines {
		names = append(names, m.Name)
	}
	return names
}
