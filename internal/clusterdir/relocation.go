package clusterdir

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// This file finds the machines whose addresses an inventory has changed.

// Placement says where an inventory wants a machine, and where else it may be.
type Placement struct {
	Name, MAC, Address string
	// RaftHost is the host of its cluster_addr. It is empty for a template.
	RaftHost string
	// CertifiedNames are those that its node needs in its certificate.
	CertifiedNames []string
	// IsStatic means that node.hcl sets the address. Otherwise the machine gets it from its network.
	IsStatic bool

	// Earlier are the addresses that the machine's records name, while its change of address has not finished.
	Earlier []string
	// NodeID is the last one that the platform has recorded. It may be empty.
	NodeID string
}

// identifies reports whether a node says that it runs on the machine.
func (p Placement) identifies(n Node) bool {
	if !n.Answers() {
		return false
	}
	hasRecordedID := p.NodeID != "" && p.NodeID == n.Status.NodeID
	return hasRecordedID || slices.Contains(n.Status.MACs, p.MAC)
}

// isListedIn also reports whether the list names the machine's Raft address for a node.
func (p Placement) isListedIn(members []operator.Member, n Node) (isListed, atOwnAddress bool) {
	i := slices.IndexFunc(members, func(m operator.Member) bool { return m.NodeID == n.Status.NodeID })
	if i < 0 {
		return false, false
	}
	return true, p.RaftHost == "" || isSameHost(members[i].Host, p.RaftHost)
}

func isSameHost(a, b string) bool {
	first, err := netip.ParseAddr(a)
	if err != nil {
		return strings.EqualFold(a, b)
	}
	second, _ := netip.ParseAddr(b) // The zero value equals no address.
	return first == second
}

// Relocation is a machine whose change of address has not finished.
type Relocation struct {
	Placement
	// Node is the machine's node, wherever it answers. Otherwise it is a node that does not answer.
	Node Node
	// IsObstructed means that another node answers at the machine's new address, or is a member with it.
	IsObstructed bool
	// IsKnown means that the active node lists the machine's node with its new address.
	IsKnown bool
}

// HasArrived reports whether the node answers at its new address, whatever node.hcl it has.
func (m Relocation) HasArrived() bool { return m.Node.Answers() && m.Node.Host() == m.Address }

// IsSettled reports whether only the machine's records are left to change.
func (m Relocation) IsSettled() bool {
	return m.HasArrived() && m.IsKnown && m.Node.Serves() && !m.Node.Status.IsReloading()
}

// Origin returns the address from which the machine moves, for a sentence.
func (m Relocation) Origin() string {
	if m.Node.Answers() && !m.HasArrived() {
		return m.Node.Host()
	}
	return strings.Join(m.otherAddresses(), " or ")
}

func (p Placement) otherAddresses() []string {
	return slices.DeleteFunc(slices.Clone(p.Earlier), func(address string) bool { return address == p.Address })
}

// IsRelocating reports whether a node's machine has an unfinished change of address.
func (v View) IsRelocating(n Node) bool {
	return slices.ContainsFunc(v.Relocations, func(m Relocation) bool { return m.Name == n.Name })
}

// RelocationOf returns that of the machine with a name.
func (v View) RelocationOf(name string) (m Relocation, found bool) {
	i := slices.IndexFunc(v.Relocations, func(m Relocation) bool { return m.Name == name })
	if i < 0 {
		return Relocation{}, false
	}
	return v.Relocations[i], true
}

// BeginRelocation records a new address before a machine can have it, so that up still looks there after the next edit.
func (d Directory) BeginRelocation(p Placement) error {
	return d.UpdateRecord(func(r *Record) {
		if r.Relocations == nil {
			r.Relocations = map[string][]string{}
		}
		r.Relocations[p.MAC] = distinct(r.Relocations[p.MAC], p.Earlier, []string{p.Address})
	})
}

// EndRelocation follows the change of the platform's own records.
func (d Directory) EndRelocation(p Placement) error {
	return d.UpdateRecord(func(r *Record) { delete(r.Relocations, p.MAC) })
}

func distinct(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// placements completes those of a location with the directory's record. A restore has none, because it keeps no disk.
func (r *Run) placements(location Location) []Placement {
	if r.Options.Restore != "" {
		return nil
	}
	record, _ := r.Dir.Record() // up and status report a damaged file.
	all := slices.Clone(location.Machines)
	for i, p := range all {
		all[i].Earlier = distinct(p.Earlier, record.Relocations[p.MAC])
	}
	return all
}

// including returns a location whose nodes are also looked for at their earlier addresses.
func (l Location) including(machines []Placement) Location {
	l.Nodes = slices.Clone(l.Nodes)
	for _, p := range machines {
		for _, address := range p.Earlier {
			if !slices.Contains(l.Nodes, address) {
				l.Nodes = append(l.Nodes, address)
			}
		}
	}
	return l
}

// relocate finds the relocations, and leaves one node in the view for each of their machines. It passes over an unreachable
// machine that is to be replaced.
func (v *View) relocate(machines []Placement, replaced []string) {
	members := v.Members()
	var vacated []string
	for _, p := range machines {
		m := v.find(p, machines)
		isListed := false
		if m.Node.Answers() {
			isListed, m.IsKnown = p.isListedIn(members, m.Node)
		}
		isAnothers := slices.ContainsFunc(machines, func(other Placement) bool { return other.MAC != p.MAC && other.identifies(m.Node) })
		hasOtherRaftAddress := isListed && !m.IsKnown && !isAnothers
		isGivenUp := !m.Node.Answers() && slices.Contains(replaced, p.Name)
		vacated = append(vacated, p.otherAddresses()...)
		if (len(p.Earlier) > 0 || hasOtherRaftAddress) && !isGivenUp {
			v.Relocations = append(v.Relocations, m)
		}
		if m.Node.Answers() && !m.HasArrived() {
			vacated = append(vacated, p.Address)
		}
	}
	for i, m := range v.Relocations {
		if m.Node.Answers() {
			v.Relocations[i].Node = v.attribute(m)
		}
	}
	isExpected := func(host string) bool {
		hasLeft := func(m Relocation) bool { return m.Address == host && m.Node.Answers() }
		return slices.Contains(v.Location.Nodes, host) && !slices.ContainsFunc(v.Relocations, hasLeft)
	}
	v.Nodes = slices.DeleteFunc(v.Nodes, func(n Node) bool {
		return !n.Answers() && slices.Contains(vacated, n.Host()) && !isExpected(n.Host())
	})
}

// find prefers what the nodes say about themselves. A hypervisor may have chosen the MAC address, and a reset changes the
// node id, so a node that no machine claims counts as that of the machine whose address it has had.
func (v View) find(p Placement, all []Placement) Relocation {
	m := Relocation{Placement: p, Node: v.NodeAt(p.Address)}
	if len(p.Earlier) == 0 {
		return m
	}
	isUnclaimed := func(n Node) bool {
		isClaimed := slices.ContainsFunc(all, func(other Placement) bool { return other.identifies(n) })
		return n.Answers() && !isClaimed && n.Status.Certificate != nil
	}
	atDestination := m.Node
	var candidates []Node
	for _, address := range append(p.otherAddresses(), p.Address) {
		candidates = append(candidates, v.NodeAt(address))
	}
	i := slices.IndexFunc(candidates, p.identifies)
	if i < 0 {
		i = slices.IndexFunc(candidates, isUnclaimed)
	}
	switch {
	case p.identifies(atDestination):
	case i >= 0:
		m.Node = candidates[i]
	default:
		m.Node.Status = nil
	}
	isOccupied := atDestination.Answers() || nodeclient.MayBeAlive(atDestination.Err)
	m.IsObstructed = (isOccupied || v.isAnotherMembers(m, all)) && !m.HasArrived()
	return m
}

// isAnotherMembers reports whether the members may know another node by a machine's new address. For an unreachable machine,
// the records have to say that, because its node's id is uncertain, and all members may be off.
func (v View) isAnotherMembers(m Relocation, all []Placement) bool {
	listed := slices.DeleteFunc(slices.Clone(v.knownMembers()), func(member operator.Member) bool { return !isSameHost(member.Host, m.Address) })
	if m.Node.Answers() {
		return slices.ContainsFunc(listed, func(member operator.Member) bool { return member.NodeID != m.Node.Status.NodeID })
	}
	hasHadIt := func(p Placement) bool { return slices.Contains(p.Earlier, m.Address) }
	return !hasHadIt(m.Placement) && (len(listed) > 0 || slices.ContainsFunc(all, hasHadIt))
}

// knownMembers returns those of the leader's list, or else all that the nodes remember.
func (v View) knownMembers() []operator.Member {
	members := v.Members()
	if members != nil {
		return members
	}
	for _, n := range v.Select(Node.Answers) {
		if n.Status.Members != nil {
			members = append(members, n.Status.Members.List...)
		}
	}
	return members
}

// MayBeMember is false for a machine that the inventory has gained, and that has yet to be started.
func (v View) MayBeMember(n Node) bool {
	members := v.knownMembers()
	return n.Answers() || members == nil || slices.ContainsFunc(members, func(m operator.Member) bool { return isSameHost(m.Host, n.Host()) })
}

// attribute makes the view treat a node as its machine's, although the inventory has another address.
func (v *View) attribute(m Relocation) Node {
	i := slices.IndexFunc(v.Nodes, func(n Node) bool { return n.Node == m.Node.Node })
	v.Nodes[i].Name = m.Name
	v.Nodes[i].Destination = m.Address
	return v.Nodes[i]
}
