package derived

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// StatedEgress is a list of the destinations that the nodes may connect to.
type StatedEgress struct {
	// Place is that of the list, or else of the block that lacks it.
	Place
	Entries []string
	// AbsentFrom names that block, and is empty if the list is stated.
	AbsentFrom string
	// IsExpression means that the entries are not known.
	IsExpression bool
}

// Allow returns the edit that adds some entries, as the end of a sentence and the text to write. Both are empty if the list
// contains the entries already.
func (s StatedEgress) Allow(entries []string) (edit, text string) {
	missing := slices.DeleteFunc(slices.Clone(entries), func(entry string) bool { return slices.Contains(s.Entries, entry) })
	at := fmt.Sprintf("%s:%d", s.File, s.Line)
	line := "egress = " + clusterdir.HCLList(slices.Concat(s.Entries, missing))
	switch {
	case len(missing) == 0:
		return "", ""
	case s.IsExpression:
		return "add this to the value of egress at " + at, clusterdir.HCLList(missing)
	case s.AbsentFrom != "":
		return "add this line to " + s.AbsentFrom + " at " + at, line
	}
	return "replace egress at " + at + " with this line", line
}
