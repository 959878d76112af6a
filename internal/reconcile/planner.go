package reconcile

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// planner makes one plan from an observation and a comparison. It changes nothing but its own fields.
type planner struct {
	*clusterdir.Run
	observation
	due     comparison.Result
	earlier runState // of the previous rounds
	steps   executor
	parts

	mode              mode
	blocked           error
	established       bool
	rollouts, reloads []Action
	reseeds           []Action
}

// executor is [up], as far as the planner knows it. None of this runs before the plan is carried out.
type executor interface {
	relocationSteps

	awaitStep(skipsSilent func(clusterdir.View) bool) clusterdir.Step
	awaitAllStep() clusterdir.Step
	awaitStandbysStep() clusterdir.Step
	awaitVotesStep() clusterdir.Step
	awaitOthersStep(someAreBooting bool) clusterdir.Step
	untilNoticed(removals []Action) []Action
	signStep(sentences []string) clusterdir.Step
	signAfterStartStep() clusterdir.Step

	syncShares(context.Context) error
	runLockOut(ctx context.Context, sendsCAs bool) error
	upgrade(context.Context) error
	reload(context.Context) error
	replaceMachines(context.Context, func(context.Context) (rollout.Replacement, error)) error
}

// plan chooses the mode, and goes through the [phases].
func (p *planner) plan() *plan {
	p.established = p.view.IsEstablished()
	p.stale = errors.Join(p.stale, p.checkSeal(), p.view.CheckOwnClock())
	p.rollouts, p.reloads = p.renewals()
	blocked := errors.Join(p.losesShares, p.machines.Blocked, p.checkNodes())
	torn := p.view.Tear().CheckStop()
	onlyRevives := p.isDown() && len(p.restore) == 0 // It cannot tell whether this copy merely lacks a pull.
	switch {
	case len(p.machines.Copy) > 0:
		return p.planCopyOnly(blocked)
	case len(p.due.Revocations) > 0 && p.stale == nil && !onlyRevives:
		return p.planIn(revoking, nil)
	case p.replacesKeys && cmp.Or(p.stale, p.losesShares, torn) == nil:
		return p.planIn(replacingKeys, nil)
	case len(p.restore) > 0 && blocked != nil:
		return &plan{observation: p.observation, group: p.machines.Group, blocked: blocked}
	case len(p.restore) > 0:
		return p.planIn(restoring, nil)
	case torn != nil:
		return p.planIn(frozen, torn)
	case len(p.view.Relocations) > 0:
		return p.planRelocation(blocked)
	case p.isDown(), blocked != nil:
		return p.planIn(reviving, errors.Join(p.stale, blocked))
	}
	change := p.planIn(changing, nil)
	if change.privilege() == apply && p.stale != nil {
		return p.planIn(reviving, p.stale)
	}
	change.blocked = p.stale // It has kept the work on keys out of the plan.
	change.unfinished = errors.Join(p.notKept, errors.Join(p.due.Doubts...))
	return change
}

// planCopyOnly precedes every other step of a restore, because each of them depends on the decision.
func (p *planner) planCopyOnly(blocked error) *plan {
	if blocked != nil {
		return &plan{observation: p.observation, blocked: blocked}
	}
	return &plan{observation: p.observation, actions: p.machines.Copy, original: p.machines.Original, guard: p.machines.Guard,
		warnings: p.machines.Warnings, stepsDone: len(p.earlier.done)}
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
	warnings := append(p.warnings(all), p.credentialWarnings()...)
	made := &plan{observation: p.observation, actions: all, guard: p.machines.Guard, warnings: warnings, blocked: blocked,
		stale: p.stale, image: p.image.Image, contradictions: p.due.Contradictions, uses: p.usedOptions(), reverts: p.reverts,
		group: p.machines.Group, confirmsSeal: p.confirmsSeal(), stepsDone: len(p.earlier.done)}
	hasMachines := len(p.machines.PowerOn) > 0 || slices.ContainsFunc(p.view.Nodes, clusterdir.Node.Answers)
	made.createsAll = p.isFirstStart() && p.machines.startsMachines() && !hasMachines
	made.changes = p.describeChanges(made.privilege() == apply)
	return made
}

// isDown reports whether there is a cluster, but no node serves.
func (p *planner) isDown() bool {
	if p.joinsFirst() && p.machines.startsMachines() {
		return false // The old servers serve, and a sealed node only waits to join them.
	}
	onlySwitchedOff := len(p.machines.PowerOn) > 0 && !p.machines.startsMachines()
	exists := p.record.ClusterID != "" || onlySwitchedOff || slices.ContainsFunc(p.view.Nodes, waitsWithData)
	return exists && !p.view.Serves()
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
