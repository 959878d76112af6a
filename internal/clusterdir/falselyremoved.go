package clusterdir

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/readiness"
)

var falseRemoval = readiness.Cause{
	Kind:    readiness.FailingJoin,
	Problem: "the server has wrongly taken itself for removed, and cannot be unsealed after any start",
	Remedy:  "replace the machine, so that it joins anew: see imagebuild help known-issues",
}

// IsFalselyRemoved reports whether a member has wrongly taken itself for removed, and so will never accept a key share again. It
// may serve until its next start.
func (v View) IsFalselyRemoved(n Node) bool {
	return n.Answers() && n.Status.Server.RefusesShares && n.isAmong(v.Members())
}

// FalseRemovalError says what to do about a node for which [View.IsFalselyRemoved] is true.
func FalseRemovalError(dir Directory, n Node) error {
	problem := fmt.Errorf("%s: %s", n.Name, falseRemoval.Problem)
	return hints.With(problem, "run "+dir.Command("up", "--replace-machine", n.Name)+" to "+falseRemoval.Remedy)
}

// causes replaces the node's own advice about its join, which knows nothing of a directory.
func (v View) causes(n Node) []readiness.Cause {
	own := readiness.Causes(n.Status)
	if !v.IsFalselyRemoved(n) {
		return own
	}
	isJoin := func(c readiness.Cause) bool { return c.Kind == readiness.FailingJoin }
	return append(slices.DeleteFunc(own, isJoin), falseRemoval)
}
