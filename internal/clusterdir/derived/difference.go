package derived

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Difference is a contradiction between two files of a directory, which only a person can resolve.
type Difference struct {
	Err    error // with the fix as its hint
	Effect Effect
}

// Effect says what up does about a difference. It revives a cluster in spite of any.
type Effect int

// The effects, from the weakest.
const (
	NeedsEdit        Effect = iota // up warns, and goes on
	BlocksFirstStart               // it has no meaning afterwards
	BlocksChanges
)

// Place is where a fact is stated.
type Place struct {
	File string
	Line int
}

// Differs returns a difference at the place.
func (p Place) Differs(effect Effect, fix, format string, arguments ...any) Difference {
	return Difference{hints.With(fmt.Errorf("%s:%d: %s", p.File, p.Line, fmt.Sprintf(format, arguments...)), fix), effect}
}

func (d Difference) String() string {
	problem, fix := hints.Line(d.Err), hints.Of(d.Err)
	return problem + ". Remedy: " + cmp.Or(fix, "correct it") + "."
}

// Differences are those of one directory.
type Differences []Difference

// distinct reports what several machines share only once, with its strongest effect.
func (all Differences) distinct() Differences {
	slices.SortStableFunc(all, func(a, b Difference) int { return cmp.Compare(b.Effect, a.Effect) })
	var kept Differences
	for _, d := range all {
		if !slices.ContainsFunc(kept, func(other Difference) bool { return other.String() == d.String() }) {
			kept = append(kept, d)
		}
	}
	return kept
}

// Blocked returns why the directory must not be applied, or nil.
func (all Differences) Blocked() error {
	var problems []error
	for _, d := range all {
		if d.Effect != NeedsEdit {
			problems = append(problems, d.Err)
		}
	}
	return errors.Join(problems...)
}

// Warnings describes the differences that block nothing.
func (all Differences) Warnings() []string {
	var sentences []string
	for _, d := range all {
		if d.Effect == NeedsEdit {
			sentences = append(sentences, d.String())
		}
	}
	return sentences
}

// Tasks returns a task for each difference.
func (all Differences) Tasks(dir clusterdir.Directory) []clusterdir.Task {
	var tasks []clusterdir.Task
	for _, d := range all {
		tasks = append(tasks, clusterdir.Task{Text: "An admin must edit the directory, and then apply it: " + d.String(), Commands: []string{dir.Command("up")}})
	}
	return tasks
}
