package converge

import (
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/deploy/road/backups"
	"github.com/strongroom/strongroom/internal/operate/removal"
)

// reach is how much a step does, which decides what it requires.
type reach int

const (
	waiting  reach = iota // a key holder may do it, at any time
	tending               // it requires an admin, and the lock of a cluster that serves
	applying              // it changes the cluster to match the directory, which must not be stale
)

type step struct {
	road.Step
	reach reach
}

// plan is the work of one round.
type plan struct {
	steps    []step
	reach    reach // the greatest of the steps
	warnings []string
	// blocked says why the plan does not lead to the intended state. It may be nil.
	blocked error
	digest  string // of the directory from which the plan was made
	// fulfilsWishes keeps the next round from replacing a machine again.
	fulfilsWishes bool
}

func (p *plan) add(r reach, steps ...road.Step) {
	for _, s := range steps {
		p.steps = append(p.steps, step{s, r})
		p.reach = max(p.reach, r)
	}
}

func (p *plan) titles() []string {
	var titles []string
	for _, s := range p.steps {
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

func (p *plan) checkUnedited(dir road.Directory) error {
	now, err := digestOf(dir)
	if err == nil && now != p.digest {
		return hints.With(errors.New("the directory has changed since the plan was made"), "run the command again")
	}
	return err
}

// plan decides on the steps and their order. It asks nobody.
func (u *up) plan(f facts) *plan {
	f.stale = errors.Join(f.stale, u.checkSeal(f.record))
	// Of several nodes that need a replacement, the others must not block that of the first.
	isBeingHandled := len(u.Wishes.Replace) > 0 && len(f.work.Repair) == 0
	for _, n := range f.view.Nodes {
		switch {
		case isBeingHandled, !u.stays(f.view, n):
		case n.Answers() && f.view.IsLeftOut(n): // The platform knows whether an unreachable machine still has its data.
			f.work.Blocked = errors.Join(f.work.Blocked, f.view.LeftOut(u.Dir, n.Name))
		case isStranded(f.view, n):
			f.work.Blocked = errors.Join(f.work.Blocked, u.strandedError(n))
		}
	}
	givesDataUp := len(u.Wishes.Replace) > 0 || len(f.restore) > 0
	if !givesDataUp {
		f.work.Blocked = errors.Join(f.work.Blocked, f.view.CheckUnlocked(u.Dir))
	}
	switch {
	case len(f.restore) > 0:
		return u.planRestore(f)
	case f.view.Tear().CheckStop() != nil:
		return planAfterTear(f)
	case f.isDown(), f.work.Blocked != nil:
		return u.planRevival(f, errors.Join(f.stale, f.work.Blocked))
	}
	p := u.planChange(f)
	if p.reach == applying && f.stale != nil {
		return u.planRevival(f, f.stale)
	}
	return p
}

func newPlan(f facts) *plan {
	return &plan{digest: f.digest, warnings: slices.Clone(f.work.Warnings)}
}

// planRevival brings back the nodes that exist, and keeps their backups up, which is safe whatever the directory says.
// Beyond that it only replaces a machine that the command line names.
func (u *up) planRevival(f facts, blocked error) *plan {
	p := newPlan(f)
	p.blocked = blocked
	p.add(tending, f.work.Revive...)
	if len(f.signatures) > 0 && f.stale == nil {
		p.add(tending, u.signStep(f.signatures))
	}
	if len(f.work.Repair) > 0 && isEstablished(f.view) && f.stale == nil {
		p.fulfilsWishes = true
		u.addMachines(p, f, f.work.Repair)
		p.prependBake(f)
	}
	if blocked == nil || len(p.steps) > 0 || u.attendant.hasWork(f.view) {
		someAreLost := blocked != nil || len(u.Wishes.Replace) > 0
		// Once the cluster serves, the next plan deals with the machines that are still missing.
		p.add(waiting, u.awaitStep(func(v road.View) bool { return someAreLost || v.Serves() }))
	}
	if isEstablished(f.view) && f.stale == nil {
		p.add(tending, f.backups...)
	}
	if f.isDown() {
		p.warnings = append(p.warnings, "No node serves. If the directory has changes, up asks again when the cluster is back.")
	}
	// The holders' certificates are renewed even now, because they may need them to unseal.
	if f.stale == nil {
		p.prepend(f.keys)
	}
	return p
}

func (u *up) planRestore(f facts) *plan {
	p := newPlan(f)
	if f.work.Blocked != nil {
		p.blocked = f.work.Blocked
		return p
	}
	p.fulfilsWishes = true
	p.add(applying, slices.Concat(f.work.Revive, f.work.Prepare, f.work.Add, f.restore)...)
	p.prependBake(f)
	p.prepend(f.keys)
	p.warnings = append(p.warnings, "When the restored node serves, up asks again before it starts the other machines.")
	return p
}

// planChange is for a cluster that serves, and for its first start.
func (u *up) planChange(f facts) *plan {
	p := newPlan(f)
	p.fulfilsWishes = true
	established := isEstablished(f.view)
	rollout, reload := u.renewals(f)
	grows := len(f.work.Add) > 0

	p.add(applying, f.work.Prepare...)
	if established && len(f.signatures) > 0 { // A reload may need the names of a new intermediate CA.
		p.add(applying, u.signStep(f.signatures))
	}
	if !established { // The change may be what the first start lacks.
		p.add(applying, rollout...)
		rollout = nil
	}
	if len(rollout) == 0 { // The members' firewalls may have to admit the new machines.
		p.add(applying, reload...)
		reload = nil
	}
	u.addMachines(p, f, f.work.Add)

	// The wait for a dead machine does not end. A rollout may be what repairs the backups, and takes its own.
	startsNothing := !grows && len(f.work.Revive) == 0 && len(rollout) == 0
	mayBeDead := func(n road.Node) bool { return f.view.Describes(n) && !n.Answers() }
	if established && startsNothing && slices.ContainsFunc(f.view.Nodes, mayBeDead) {
		p.add(tending, f.backups...)
		f.backups = nil
	}

	// A node that fails must not hold up the rollout that repairs it.
	endsHere := len(rollout) == 0 && len(f.work.Remove) == 0
	shrinksInPlace := established && len(f.work.Remove) > 0 && f.work.Rollout == nil
	isIncomplete := grows || u.needsAttention(f) || u.checkUnsealed(f.view) != nil
	switch {
	case shrinksInPlace && isIncomplete:
		p.add(waiting, u.awaitAllStep())
	case grows, !established, endsHere && u.needsAttention(f):
		p.add(waiting, u.awaitStep(func(road.View) bool { return false }))
	}
	if established && startsNothing { // No step explains a wait.
		p.warnings = append(p.warnings, u.unsettled(f.view, false)...)
	}
	if !established {
		p.add(applying, u.signAfterStartStep())
	}
	if established && !endsHere && !u.isMoving(f) {
		p.add(tending, backups.BeforeChange(u.Run))
	}
	if shrinksInPlace && u.Site.Cluster().Size == 1 {
		p.warnings = append(p.warnings, removal.OneCopyWarning)
	}
	// A changed node.hcl may need the new image.
	p.add(applying, slices.Concat(u.removals(f), rollout, reload)...)
	p.add(tending, f.backups...)

	p.prependBake(f)
	p.prepend(f.work.Revive)
	p.prepend(f.keys)
	p.warnings = append(p.warnings, u.restartWarnings(f)...)
	return p
}

// needsAttention reports whether this run can help a node by waiting for it, or with this person's share.
func (u *up) needsAttention(f facts) bool {
	return len(f.work.Revive) > 0 || u.attendant.hasWork(f.view) || len(u.unsettled(f.view, false)) > 0
}

// prependBake bakes a new image in any case, and reproduces the present one only if a step needs its files.
func (p *plan) prependBake(f facts) {
	if f.image.Changed || slices.ContainsFunc(p.steps, func(s step) bool { return s.NeedsImage }) {
		p.prepend(f.image.Steps)
	}
}

func (p *plan) prepend(steps []road.Step) {
	later := p.steps
	p.steps = nil
	p.add(tending, steps...)
	p.steps = append(p.steps, later...)
}
