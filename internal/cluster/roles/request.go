package roles

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/node"
)

// Request is what imagebuild roles install asks for.
type Request struct {
	AgentRole, SnapshotRole string
	// These are the DNS names in the certificates of each kind. A kind without names gets no role.
	Nodes, Admins, BreakGlass, Rollout []string
	// Issuer adds the roles with which the nodes renew their certificates.
	Issuer bool
}

// HasNames reports whether the request asks for any role.
func (r Request) HasNames() bool {
	return len(slices.Concat(r.Nodes, r.Admins, r.BreakGlass, r.Rollout)) > 0
}

// Roles decides which role gets which policy and which of two CAs, whose text it does not examine. An empty peopleCA
// means the CA of the nodes.
func (r Request) Roles(ca, peopleCA string) ([]Wanted, error) {
	peopleCA = cmp.Or(peopleCA, ca)
	if r.Issuer && len(r.Nodes) == 0 {
		return nil, errors.New("--issuer requires --ca and --nodes")
	}
	if peopleCA != "" && !r.HasNames() {
		return nil, errors.New("a CA requires --nodes, --admins, --break-glass or --rollout")
	}
	wanted := []Wanted{
		{Name: r.AgentRole, Policy: policies.Agent, CA: ca, Names: r.Nodes},
		{Name: r.SnapshotRole, Policy: policies.Snapshot, CA: ca, Names: r.Nodes},
		{Name: "admins", Policy: policies.Admin, CA: peopleCA, Names: r.Admins},
		{Name: "break-glass", Policy: policies.BreakGlass, CA: peopleCA, Names: r.BreakGlass},
		{Name: "rollout", Policy: policies.Rollout, CA: peopleCA, Names: r.Rollout},
	}
	if r.Issuer {
		wanted = append(wanted, ForIssuer(ca, r.Nodes)...)
	}
	wanted = slices.DeleteFunc(wanted, func(w Wanted) bool { return len(w.Names) == 0 })
	for _, w := range wanted {
		if w.CA == "" {
			return nil, fmt.Errorf("the role %s requires --ca", w.Name)
		}
		for _, name := range w.Names {
			if !node.IsNamePattern(name) {
				return nil, fmt.Errorf("invalid DNS name %q: want a name with a domain and at most one *", name)
			}
		}
	}
	return wanted, nil
}
