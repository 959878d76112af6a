package reconcile

import (
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/platform"
)

// plan is the work of one round.
type plan struct {
	observation // from which the plan was made
	actions     []Action
	guard       *Guard
	group       *platform.Group // nil if an inventory names each machine
	warnings    []string
	// blocked says why the plan does not lead to the intended state. It may be nil.
	blocked error
	changes string // the text above the steps
	// stale and reverts are those of [parts].
	stale   error
	reverts bool
	// image is the image that the nodes should run.
	image          clusterdir.Image
	contradictions derived.Differences
	// uses keeps the next round from replacing a machine again, for example.
	uses optionSet
	// confirmsSeal means that the cluster serves with the directory's seal.
	confirmsSeal bool
	// createsAll means that no machine of the cluster exists yet.
	createsAll bool
	// isOverdue means that the plan only renews what has expired, and has compared nothing else.
	isOverdue bool
	// original are the machines that may exist, if the plan makes the directory a copy for tests.
	original []string
	// unfinished says what is due, or may be, although the plan has no action for it. It may be nil.
	unfinished error
	stepsDone  int // by the earlier plans of this run
}

func (p *plan) privilege() privilege {
	greatest := readOnly
	for _, a := range p.actions {
		greatest = max(greatest, a.Kind.privilege())
	}
	return greatest
}

func (p *plan) isIdle() bool { return len(p.actions) == 0 && p.blocked == nil }

func (p *plan) titles() []string {
	var titles []string
	for _, s := range p.actions {
		titles = append(titles, s.Title)
	}
	return titles
}

func (p *plan) shown() commandline.Plan {
	shown := commandline.Plan{Text: p.changes, Steps: p.titles(), Warnings: p.warnings, StepsDone: p.stepsDone}
	if p.blocked != nil {
		shown.Warn("The rest cannot be done: %s", inOneLine(p.blocked))
	}
	return shown
}

// inOneLine returns an error with its hints for a warning.
func inOneLine(err error) string {
	reasons, remedies := hints.Line(err), hints.Of(err)
	if remedies != "" {
		reasons += " (" + remedies + ")"
	}
	return reasons
}

func (u *up) checkUnedited(planned version) error {
	now, err := u.readVersion()
	if err != nil {
		return err
	}
	if now.digest != planned.digest || !now.Settings.Equal(planned.Settings) {
		return hints.With(errors.New("the directory has changed since the plan was made"), "run the command again")
	}
	return nil
}

// createsAfter reports whether a machine is still to be destroyed or created after an action.
func (p *plan) createsAfter(i int) bool {
	return slices.ContainsFunc(p.actions[i+1:], func(a Action) bool { return a.replaces() || a.Kind == kindCreate })
}
