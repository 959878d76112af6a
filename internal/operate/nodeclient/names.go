package nodeclient

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/alias"
)

// UseNames enters the names of machines into a table, and from now on the ids of their nodes. The keys of machines are
// addresses, with or without a port. Call it before the first request.
func (s *Session) UseNames(table *alias.Table, machines map[string]string) {
	s.names = table
	for given, name := range machines {
		if address, err := s.context.Address(given); err == nil {
			table.SetName(address, name)
		}
	}
	for _, e := range s.entries() {
		s.names.SetID(e.Address, e.NodeID)
	}
}

// learnMemberNames names a member that has never answered this computer. What a node has said itself counts more,
// because a list may still contain its predecessor.
func (s *Session) learnMemberNames(members []operator.Member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range members {
		address, _ := s.context.Address(m.Host) // An invalid one matches no entry.
		lacksID := func(e Entry) bool { return e.Address == address && e.NodeID == "" }
		if slices.ContainsFunc(s.context.Nodes, lacksID) {
			s.names.SetID(address, m.NodeID)
		}
	}
}

// Label returns the name of the node's machine, or else its address.
func (n *Node) Label() string {
	if n.session == nil {
		return n.Address
	}
	return n.session.names.Name(n.Address)
}

// IsNamed reports whether the name of the node's machine is known.
func (n *Node) IsNamed() bool { return n.Label() != n.Address }

// Introduce returns what a node has said about itself, for a plan that names the node before it.
func (n *Node) Introduce(nodeID, cluster string) string {
	if n.IsNamed() {
		return fmt.Sprintf("a node of the cluster %q", cluster)
	}
	return fmt.Sprintf("node %s of the cluster %q", nodeID, cluster)
}
