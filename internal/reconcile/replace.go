package reconcile

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// replaces reports whether the plan contains the machines' replacements.
func (p *planner) replaces() bool {
	mayRepair := p.mode == reviving && p.machines.Repairs && p.established && p.stale == nil
	return len(p.machines.Replace) > 0 && (p.mode == changing || mayRepair)
}

func (p *planner) replacesWorkingMember() bool {
	isWorkingMember := func(n clusterdir.Node) bool { return slices.Contains(p.Options.Replace, n.Name) && n.Serves() }
	return p.established && slices.ContainsFunc(p.view.Nodes, isWorkingMember)
}

// backUpAndReplaceBroken also rebalances a group, which happens only if nothing else is due.
func (p *planner) backUpAndReplaceBroken() []Action {
	if !p.replaces() || p.replacesWorkingMember() {
		return nil
	}
	return p.replacement()
}

func (p *planner) backUpAndReplaceWorking() []Action {
	if !p.replaces() || !p.replacesWorkingMember() {
		return nil
	}
	if len(p.machines.Add) == 0 && len(absentees(p.Run, p.view)) == 0 {
		return p.replacement()
	}
	someAreBooting := len(p.machines.PowerOn) > 0
	return append(actions(kindWait, p.steps.awaitOthersStep(someAreBooting)), p.replacement()...)
}

// replacement begins with a backup, unless an earlier run has destroyed the machine.
func (p *planner) replacement() []Action {
	if !slices.ContainsFunc(p.machines.Replace, Action.isDestructive) {
		return p.machines.Replace
	}
	return append(p.freshBackup(), p.machines.Replace...)
}

// absentees returns the nodes that stay, and do not keep the data now. A member that only fails its verification keeps it,
// and may be the next one to be replaced.
func absentees(r *clusterdir.Run, v clusterdir.View) []clusterdir.Node {
	return v.Select(func(n clusterdir.Node) bool { return comparison.Stays(r, v, n) && !isFullMember(v, n) })
}

// awaitOthersStep precedes the replacement of a working member. It does not wait for a broken machine, for which the
// removal itself then refuses.
func (u *up) awaitOthersStep(someAreBooting bool) clusterdir.Step {
	reasonsToWait := func(v clusterdir.View) []string {
		var reasons []string
		for _, n := range absentees(u.Run, v) {
			needsOtherHolders := n.IsSealedOnPurpose() || n.AwaitsHolders() && !u.unsealer.owesShare(n)
			mayBeDead := !n.Answers() && !someAreBooting
			isBroken := mayBeDead || n.IsLocked() || v.IsFalselyRemoved(n) || v.IsLeftOut(n)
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
		if slices.ContainsFunc(absentees(u.Run, v), clusterdir.Node.AwaitsHolders) {
			return u.waitForHolders(v)
		}
		return nil
	}}
}

// afterReplacement keeps a later error, such as that of a second broken machine, from looking like a failed replacement.
func (u *up) afterReplacement(err error) error {
	if len(u.replaced) == 0 {
		return err
	}
	return fmt.Errorf("%s has been replaced, so do not replace it again, but the cluster is not complete yet:\n%w", strings.Join(u.replaced, ", "), err)
}
