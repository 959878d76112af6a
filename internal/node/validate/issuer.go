package validate

import (
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
)

// checkNodesAreNotPeople refuses a login for people that would accept the certificate of a node, whoever has issued it.
func (n Node) checkNodesAreNotPeople() error {
	if n.Config.Bootstrap == nil {
		return nil
	}
	own, _ := n.Config.FixedNames()
	ofNodes := slices.Concat(own, n.Config.Bootstrap.Nodes)
	for _, login := range n.Config.SharedLogins() {
		if overlap(login.Names, ofNodes) {
			return hints.With(fmt.Errorf("bootstrap: login %q also matches names of nodes, so a node could log in as a person",
				login.Name), "give people another domain, such as *.admins.example.net beside *.vault.example.net")
		}
	}
	return nil
}

// checkFounderCanLogIn refuses a node whose certificate would fail the bootstrap after the cluster was initialised.
func (n Node) checkFounderCanLogIn() error {
	if !n.Config.IssuesCertificates || n.Config.Bootstrap == nil {
		return nil
	}
	own, complete := n.Config.FixedNames()
	if !complete || overlap(own, n.Config.Bootstrap.Nodes) {
		return nil
	}
	return hints.With(errors.New("bootstrap: nodes matches no DNS name of this node, so the node could not log in"),
		`correct nodes, or add a matching name to names in the block issuer "cluster"`)
}

func overlap(patterns, others []string) bool {
	for _, pattern := range patterns {
		if slices.ContainsFunc(others, func(other string) bool { return names.Overlap(pattern, other) }) {
			return true
		}
	}
	return false
}
