package road

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// The members that a recovery has left out still have their data and their old list. Once they are unsealed, they can form
// a second cluster.

// IsLeftOut reports whether a sealed node was a member, and the cluster now serves without it.
func (v View) IsLeftOut(n Node) bool {
	if !n.AwaitsHolders() || n.Status.Members == nil || v.Members() == nil {
		return false
	}
	isNode := func(m operator.Member) bool { return m.NodeID == n.Status.NodeID }
	return slices.ContainsFunc(n.Status.Members.List, isNode) && !slices.ContainsFunc(v.Members(), isNode)
}

// LeftOut is the error for such a machine.
func (d Directory) LeftOut(name string) error {
	return hints.With(fmt.Errorf("%s is not a member, and could form a second cluster with the data on its disk", name),
		"do not unseal it, and erase it with "+d.Command("up", "--replace-machine", name))
}
