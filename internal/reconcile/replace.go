package reconcile

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/operate/removal"
)

// addMachines adds a platform's steps that start and replace machines. A replacement is a removal, so it follows a backup.
// A working member goes last, when all other machines are members. Any other machine goes first, because its replacement
// is a repair, and the wait for a second broken machine would not end.
func (u *up) addMachines(p *plan, f observedState, steps []clusterdir.Step) {
	var replacement, others []clusterdir.Step
	for _, s := range steps {
		if s.Replaces {
			replacement = append(replacement, s)
		} else {
			others = append(others, s)
		}
	}
	if len(replacement) == 0 || !isEstablished(f.view) {
		p.add(apply, steps...)
		return
	}
	p.warnings = append(p.warnings, u.unverifiableLosses(f.view)...)
	isWorkingMember := func(n clusterdir.Node) bool { return slices.Contains(u.Options.Replace, n.Name) && n.Serves() }
	if !slices.ContainsFunc(f.view.Nodes, isWorkingMember) {
		u.addAfterBackup(p, f, replacement)
		p.add(apply, others...)
		return
	}
	p.add(apply, others...)
	if len(others) > 0 || len(u.absentees(f.view)) > 0 {
		p.add(readOnly, u.awaitOthersStep(len(f.work.Revive) > 0))
	}
	u.addAfterBackup(p, f, replacement)
	if u.Provider.Cluster().Size == 2 {
		p.warnings = append(p.warnings, removal.OneCopyWarning)
	}
}

// unverifiableLosses says what a replacement may destroy although the removal finds no reason to refuse.
func (u *up) unverifiableLosses(v clusterdir.View) (warnings []string) {
	for _, n := range v.Select(func(n clusterdir.Node) bool { return slices.Contains(u.Options.Replace, n.Name) }) {
		if v.IsLeftOut(n) {
			warnings = append(warnings, "The cluster has gone on without "+n.Name+". "+clusterdir.LeftOutWrites)
		}
		if !n.Answers() {
			warnings = append(warnings, n.Name+" cannot be asked whether it keeps KEY SHARES that nobody has fetched. "+
				"If a holder lacks their share, start the machine first, or rekey afterwards.")
		}
	}
	return warnings
}

func (u *up) addAfterBackup(p *plan, f observedState, steps []clusterdir.Step) {
	if !u.isMoving(f) {
		p.add(maintenance, backups.BeforeChange(u.Run))
	}
	p.add(apply, steps...)
}

// absentees returns the nodes that stay, and do not keep the data now. A member that only fails its verification keeps it,
// and may be the next one to be replaced.
func (u *up) absentees(v clusterdir.View) []clusterdir.Node {
	return v.Select(func(n clusterdir.Node) bool { return u.stays(v, n) && !isFullMember(v, n) })
}

// awaitOthersStep precedes the replacement of a working member. It does not wait for a broken machine, for which the
// removal itself then refuses.
func (u *up) awaitOthersStep(someAreBooting bool) clusterdir.Step {
	reasonsToWait := func(v clusterdir.View) []string {
		var reasons []string
		for _, n := range u.absentees(v) {
			needsOtherHolders := n.AwaitsHolders() && !u.unsealer.owesShare(n)
			mayBeDead := !n.Answers() && !someAreBooting
			isBroken := mayBeDead || n.IsLocked() || isFalselyRemoved(v, n) || v.IsLeftOut(n)
			if !needsOtherHolders && !isBroken {
				reasons = append(reasons, n.Name+": "+notReadyReason(v, n))
			}
		}
		return reasons
	}
	return clusterdir.Step{Title: "Wait until the other machines are unsealed members.", Do: func(ctx context.Context) error {
		v, err := u.await(ctx, reasonsToWait)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(u.absentees(v), clusterdir.Node.AwaitsHolders) {
			return u.waitForHolders(v)
		}
		return nil
	}}
}
