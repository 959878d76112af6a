package reconcile

import (
	"errors"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// plan is the work of one round.
type plan struct {
	actions  []Action
	guard    *Guard
	warnings []string
	// blocked says why the plan does not lead to the intended state. It may be nil.
	blocked error
	digest  string // of the directory from which the plan was made
	// consumesOptions keeps the next round from replacing a machine again.
	consumesOptions bool
}

func (p *plan) privilege() privilege {
	greatest := readOnly
	for _, a := range p.actions {
		greatest = max(greatest, a.Kind.privilege())
	}
	return greatest
}

func (p *plan) titles() []string {
	var titles []string
	for _, s := range p.actions {
		titles = append(titles, s.Title)
	}
	return titles
}

func (p *plan) shown() commandline.Plan {
	shown := commandline.Plan{Steps: p.titles(), Warnings: p.warnings}
	if p.blocked != nil {
		reasons, remedies := hints.Split(p.blocked.Error()) // A warning has one line.
		if remedies != "" {
			reasons += " (" + remedies + ")"
		}
		shown.Warn("The rest cannot be done: %s", reasons)
	}
	return shown
}

func (p *plan) checkUnedited(dir clusterdir.Directory) error {
	now, err := digestOf(dir)
	if err == nil && now != p.digest {
		return hints.With(errors.New("the directory has changed since the plan was made"), "run the command again")
	}
	return err
}
