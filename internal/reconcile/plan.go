package reconcile

import (
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/operate/removal"
)

// privilege is how much a step does, which decides what it requires.
type privilege int

const (
	readOnly    privilege = iota // a key holder may do it, at any time
	maintenance                  // it requires an admin, and the lock of a cluster that serves
	apply                        // it changes the cluster to match the directory, which must not be stale
)

type step struct {
	clusterdir.Step
	privilege privilege
}

// plan is the work of one round.
type plan struct {
	steps     []step
	privilege privilege // the greatest of the steps
	warnings  []string
	// blocked says why the plan does not lead to the intended state. It may be nil.
	blocked error
	digest  string // of the directory from which the plan was made
	// consumesOptions keeps the next round from replacing a machine again.
	consumesOptions bool
}

func (p *plan) add(r privilege, steps ...clusterdir.Step) {
	for _, s := range steps {
		p.steps = append(p.steps, step{s, r})
		p.privilege = max(p.privilege, r)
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

func (p *plan) checkUnedited(dir clusterdir.Directory) error {
	now, err := digestOf(dir)
	if err == nil && now != p.digest {
		return hints.With(errors.New("the directory has changed since the plan was made"), "run the command again")
	}
	return err
}

// plan decides on the steps and their order. It asks nobody.
func (u *up) plan(f observedState) *plan {
	f.stale = errors.Join(f.stale, u.checkSeal(f.record))
	// Of several nodes that need a replacement, the others must not block that of the first.
	isBeingHandled := len(u.Options.Replace) > 0 && len(f.work.Repair) == 0
	for _, n := range f.view.Nodes {
		switch {
		case isBeingHandled, !u.stays(f.view, n):
		case n.Answers() && f.view.IsLeftOut(n): // The platform knows whether an unreachable machine still has its data.
			f.work.Blocked = errors.Join(f.work.Blocked, f.view.LeftOut(u.Dir, n.Name))
		case isFalselyRemoved(f.view, n):
			f.work.Blocked = errors.Join(f.work.Blocked, u.falselyRemovedError(n))
		}
	}
	givesDataUp := len(u.Options.Replace) > 0 || len(f.restore) > 0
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
	if p.privilege == apply && f.stale != nil {
		return u.planRevival(f, f.stale)
	}
	return p
}

func newPlan(f observedState) *plan {
	return &plan{digest: f.digest, warnings: slices.Clone(f.work.Warnings)}
}

// planRevival brings back the nodes that exist, and keeps their backups up, which is safe whatever the directory says.
// Beyond that it only replaces a machine that the command line names.
func (u *up) planRevival(f observedState, blocked error) *plan {
	p := newPlan(f)
	p.blocked = blocked
	p.add(maintenance, f.work.Revive...)
	if len(f.signatures) > 0 && f.stale == nil {
		p.add(maintenance, u.signStep(f.signatures))
	}
	if len(f.work.Repair) > 0 && isEstablished(f.view) && f.stale == nil {
		p.consumesOptions = true
		u.addMachines(p, f, f.work.Repair)
		p.prependBake(f)
	}
	if blocked == nil || len(p.steps) > 0 || u.unsealer.hasWork(f.view) {
		someAreLost := blocked != nil || len(u.Options.Replace) > 0
		// Once the cluster serves, the next plan deals with the machines that are still missing.
		p.add(readOnly, u.awaitStep(func(v clusterdir.View) bool { return someAreLost || v.Serves() }))
	}
	if isEstablished(f.view) && f.stale == nil {
		p.add(maintenance, f.backups...)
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

func (u *up) planRestore(f observedState) *plan {
	p := newPlan(f)
	if f.work.Blocked != nil {
		p.blocked = f.work.Blocked
		return p
	}
	p.consumesOptions = true
	p.add(apply, slices.Concat(f.work.Revive, f.work.Prepare, f.work.Add, f.restore)...)
	p.prependBake(f)
	p.prepend(f.keys)
	p.warnings = append(p.warnings, "When the restored node serves, up asks again before it starts the other machines.")
	return p
}

// planChange is for a cluster that serves, and for its first start.
func (u *up) planChange(f observedState) *plan {
	p := newPlan(f)
	p.consumesOptions = true
	established := isEstablished(f.view)
	rollout, reload := u.renewals(f)
	grows := len(f.work.Add) > 0

	p.add(apply, f.work.Prepare...)
	if established && len(f.signatures) > 0 { // A reload may need the names of a new intermediate CA.
		p.add(apply, u.signStep(f.signatures))
	}
	if !established { // The change may be what the first start lacks.
		p.add(apply, rollout...)
		rollout = nil
	}
	if len(rollout) == 0 { // The members' firewalls may have to admit the new machines.
		p.add(apply, reload...)
		reload = nil
	}
	u.addMachines(p, f, f.work.Add)

	// The wait for a dead machine does not end. A rollout may be what repairs the backups, and takes its own.
	startsNothing := !grows && len(f.work.Revive) == 0 && len(rollout) == 0
	mayBeDead := func(n clusterdir.Node) bool { return f.view.Describes(n) && !n.Answers() }
	if established && startsNothing && slices.ContainsFunc(f.view.Nodes, mayBeDead) {
		p.add(maintenance, f.backups...)
		f.backups = nil
	}

	// A node that fails must not hold up the rollout that repairs it.
	endsHere := len(rollout) == 0 && len(f.work.Remove) == 0
	shrinksInPlace := established && len(f.work.Remove) > 0 && f.work.Rollout == nil
	isIncomplete := grows || u.needsAttention(f) || u.checkUnsealed(f.view) != nil
	switch {
	case shrinksInPlace && isIncomplete:
		p.add(readOnly, u.awaitAllStep())
	case grows, !established, endsHere && u.needsAttention(f):
		p.add(readOnly, u.awaitStep(func(clusterdir.View) bool { return false }))
	}
	if established && startsNothing { // No step explains a wait.
		p.warnings = append(p.warnings, u.unsettled(f.view, false)...)
	}
	if !established {
		p.add(apply, u.signAfterStartStep())
	}
	if established && !endsHere && !u.isMoving(f) {
		p.add(maintenance, backups.BeforeChange(u.Run))
	}
	if shrinksInPlace && u.Provider.Cluster().Size == 1 {
		p.warnings = append(p.warnings, removal.OneCopyWarning)
	}
	// A changed node.hcl may need the new image.
	p.add(apply, slices.Concat(u.removals(f), rollout, reload)...)
	p.add(maintenance, f.backups...)

	p.prependBake(f)
	p.prepend(f.work.Revive)
	p.prepend(f.keys)
	p.warnings = append(p.warnings, u.restartWarnings(f)...)
	return p
}

// needsAttention reports whether this run can help a node by waiting for it, or with this person's share.
func (u *up) needsAttention(f observedState) bool {
	return len(f.work.Revive) > 0 || u.unsealer.hasWork(f.view) || len(u.unsettled(f.view, false)) > 0
}

// prependBake bakes a new image in any case, and reproduces the present one only if a step needs its files.
func (p *plan) prependBake(f observedState) {
	if f.image.Changed || slices.ContainsFunc(p.steps, func(s step) bool { return s.NeedsImage }) {
		p.prepend(f.image.Steps)
	}
}

func (p *plan) prepend(steps []clusterdir.Step) {
	later := p.steps
	p.steps = nil
	p.add(maintenance, steps...)
	p.steps = append(p.steps, later...)
}
