package reconcile

import (
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// isFalselyRemoved reports whether a member has wrongly taken itself for removed, and so will never accept a key share again. It
// may serve until its next start.
func isFalselyRemoved(v clusterdir.View, n clusterdir.Node) bool {
	if !n.Answers() || !n.Status.Server.RefusesShares {
		return false
	}
	return slices.ContainsFunc(v.Members(), func(m operator.Member) bool { return m.NodeID == n.Status.NodeID })
}

func (u *up) falselyRemovedError(n clusterdir.Node) error {
	problem := fmt.Errorf("the server of %s has wrongly taken itself for removed, and cannot be unsealed after any start", n.Name)
	return hints.With(problem, "let it join anew with "+u.Dir.Command("up", "--replace-machine", n.Name)+
		", and see docs/guides/members.md#a-member-reports-that-it-was-removed")
}

// checkNoneIsLost returns an error if neither time nor key holders can bring a node of the directory back.
func (u *up) checkNoneIsLost(v clusterdir.View) error {
	problems := []error{v.CheckUnlocked(u.Dir)}
	for _, n := range v.Select(v.Describes) {
		if isFalselyRemoved(v, n) {
			problems = append(problems, u.falselyRemovedError(n))
		}
	}
	return errors.Join(problems...)
}
