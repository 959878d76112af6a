package reconcile

import (
	"cmp"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// planner turns what was observed into a plan. It asks nobody.
type planner struct {
	*up
	observedState
	mode              mode
	blocked           error
	established       bool
	rollouts, reloads []Action
}

// plan chooses the mode, and goes through the [phases].
func (u *up) plan(f observedState) *plan {
	f.stale = errors.Join(f.stale, u.checkSeal(f.record), f.view.CheckOwnClock())
	p := &planner{up: u, observedState: f, established: f.view.IsEstablished()}
	p.rollouts, p.reloads = u.renewals(f)
	blocked := errors.Join(f.losesShares, f.machines.Blocked, p.checkNodes())
	torn := f.view.Tear().CheckStop()
	switch {
	case f.replacesKeys && cmp.Or(f.stale, f.losesShares, torn) == nil:
		return p.planIn(replacingKeys, nil)
	case len(f.restore) > 0 && blocked != nil:
		return &plan{blocked: blocked}
	case len(f.restore) > 0:
		return p.planIn(restoring, nil)
	case torn != nil:
		return p.planIn(frozen, torn)
	case f.isDown(), blocked != nil:
		return p.planIn(reviving, errors.Join(f.stale, blocked))
	}
	change := p.planIn(changing, nil)
	if change.privilege() == apply && f.stale != nil {
		return p.planIn(reviving, f.stale)
	}
	return change
}

func (p *planner) planIn(m mode, blocked error) *plan {
	p.mode = m
	p.blocked = blocked
	var all []Action
	for _, phase := range phases {
		if phase.modes&m != 0 {
			all = append(all, phase.actions(p)...)
		}
	}
	needsImage := slices.ContainsFunc(all, func(a Action) bool { return a.NeedsImage })
	if !needsImage && !p.image.Changed {
		all = slices.DeleteFunc(all, func(a Action) bool { return a.Kind == kindBake })
	}
	made := &plan{actions: all, guard: p.machines.Guard, warnings: p.warnings(all), blocked: blocked, version: p.version,
		consumesOptions: m == changing || m == restoring || p.replaces(), isFirstStart: p.isFirstStart(), stepsDone: len(p.done)}
	hasMachines := len(p.machines.PowerOn) > 0 || slices.ContainsFunc(p.view.Nodes, clusterdir.Node.Answers)
	made.createsAll = made.isFirstStart && p.machines.startsMachines() && !hasMachines
	made.changes = p.describeChanges(made.privilege() == apply)
	return made
}

// checkNodes returns an error for each node that answers, but needs a replacement or its recovery key.
func (p *planner) checkNodes() error {
	var problems []error
	// Of several nodes that need a replacement, the others must not block that of the first.
	wouldBlockReplacement := len(p.Options.Replace) > 0 && !p.machines.Repairs
	for _, n := range p.view.Select(clusterdir.Node.Answers) {
		switch {
		case wouldBlockReplacement, !comparison.Stays(p.Run, p.view, n):
		case p.view.IsLeftOut(n):
			problems = append(problems, p.view.LeftOut(p.Dir, n.Name))
		case p.view.IsFalselyRemoved(n):
			problems = append(problems, clusterdir.FalseRemovalError(p.Dir, n))
		}
	}
	blocks := func(n clusterdir.Node) bool { return !wouldBlockReplacement && comparison.Stays(p.Run, p.view, n) }
	problems = append(problems, p.view.CheckForeign(p.Dir, blocks))
	abandonsData := len(p.Options.Replace) > 0 || len(p.restore) > 0
	if !abandonsData {
		problems = append(problems, p.view.CheckUnlocked(p.Dir), p.view.CheckNoneIsHeld(p.Dir))
	}
	return errors.Join(problems...)
}
