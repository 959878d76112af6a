package reconcile

import (
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// mode says how much a plan may do. [planner.plan] chooses it.
type mode int

const (
	changing      mode = 1 << iota // applies the directory to a cluster that serves, or starts it for the first time
	reviving                       // brings back a cluster that is down, or keeps one up whose directory must not be applied
	restoring                      // starts one machine from a backup
	frozen                         // stops no server, because a rekey was torn
	replacingKeys                  // does nothing else, because the image and node.hcl depend on the new keys
	relocating                     // gives machines other addresses, because every other change needs to find them
	revoking                       // only records what nodes have revoked, because every node.hcl depends on that

	everyMode = changing | reviving | restoring | frozen | replacingKeys | relocating
)

// phases is the order of every plan. Each phase returns the actions that are due, which are usually none.
// [MachinePlan] describes the phases that concern machines.
var phases = []struct {
	actions func(*planner) []Action
	modes   mode
}{
	{(*planner).keepRevocations, revoking},
	{(*planner).keepShares, everyMode}, // No key changes, and no disk goes, before the shares are stored.
	{(*planner).grantAccess, everyMode},
	{(*planner).lockOut, changing | reviving | replacingKeys},
	{(*planner).updateAgentPolicy, changing},
	{(*planner).updateProvisioners, changing},
	{(*planner).powerOn, changing | reviving | restoring | frozen | relocating},
	{(*planner).backUpBeforeRelocating, relocating},
	{(*planner).relocate, relocating},
	{(*planner).awaitRelocated, relocating},
	{(*planner).bake, changing | reviving | restoring},
	{(*planner).prepare, changing | restoring},
	{(*planner).sign, changing | reviving},                    // A reload may need the names of a new intermediate CA.
	{(*planner).updateBeforeAdding, changing},                 // The members' firewalls may have to admit the new machines.
	{(*planner).backUpAndReplaceBroken, changing | reviving},  // The wait for a second broken machine would not end.
	{(*planner).addMachines, changing | reviving | restoring}, // A restore first destroys the earlier machines.
	{(*planner).backUpAndReplaceWorking, changing | reviving}, // A working member goes only when all others have joined.
	{(*planner).restoreBackup, restoring},
	{(*planner).backUpBeforeWaiting, changing}, // The wait for a dead machine does not end.
	{(*planner).awaitRevival, reviving},
	{(*planner).awaitMembers, changing},
	{(*planner).signFirstCA, changing},
	{(*planner).backUpBeforeChange, changing},
	{(*planner).removeMachines, changing},
	{(*planner).update, changing}, // A changed node.hcl may need the new image, so the reload follows the rollout.
	{(*planner).backUp, changing | reviving},
	{(*planner).awaitVotes, changing},
	{(*planner).keepImage, changing},
}

func (p *planner) keepRevocations() []Action { return actions(kindRenew, p.due.Revocations...) }

// grantAccess runs in every mode, because the holders may need their certificates to unseal.
func (p *planner) grantAccess() []Action {
	if p.stale != nil && p.mode&(reviving|frozen) != 0 {
		return nil
	}
	return actions(kindAccess, p.keys...)
}

func (p *planner) powerOn() []Action { return p.machines.PowerOn }

// bake is dropped again if the image is unchanged, and no later action needs its files.
func (p *planner) bake() []Action {
	if p.mode == reviving && !p.replaces() {
		return nil
	}
	return actions(kindBake, p.image.Steps...)
}

func (p *planner) prepare() []Action { return p.machines.Prepare }

func (p *planner) sign() []Action {
	switch {
	case len(p.due.Signatures) == 0:
	case p.mode == reviving && p.stale == nil:
		return actions(kindRenew, p.steps.signStep(p.due.Signatures))
	case p.mode == changing && p.established:
		return actions(kindSign, p.steps.signStep(p.due.Signatures))
	}
	return nil
}

// rollsOutLast is false during a first start, because the change may be what that start lacks.
func (p *planner) rollsOutLast() bool { return p.established && len(p.rollouts) > 0 }

// updatesLast also lets a removal that is refused leave the join blocks of healthy members as they are.
func (p *planner) updatesLast() bool {
	onlyShrinks := p.shrinksInventory() && !p.machines.startsMachines()
	mayNeedRepair := len(p.unsettled) > 0
	return p.rollsOutLast() || (onlyShrinks && !mayNeedRepair)
}

func (p *planner) updateBeforeAdding() []Action {
	if p.updatesLast() {
		return nil
	}
	return slices.Concat(p.rollouts, p.reloads)
}

func (p *planner) update() []Action {
	if !p.updatesLast() {
		return nil
	}
	return slices.Concat(p.rollouts, p.reloads)
}

// addMachines joins a repair only for a node that lacks its first certificate, because the wait for it would not end.
func (p *planner) addMachines() []Action {
	isUnsigned := func(n clusterdir.Node) bool {
		return n.Answers() && n.Status.Certificate == nil && comparison.Stays(p.Run, p.view, n)
	}
	joinsRepair := p.replaces() && slices.ContainsFunc(p.view.Nodes, isUnsigned)
	if p.mode == reviving && !joinsRepair {
		return nil
	}
	return p.machines.Add
}

func (p *planner) restoreBackup() []Action { return actions(kindRestore, p.restore...) }

// startsNothing reports whether an established cluster has no action that explains a wait.
func (p *planner) startsNothing() bool {
	return p.established && !p.machines.startsMachines() && len(p.machines.PowerOn) == 0 && !p.rollsOutLast()
}

// backsUpFirst is false with a rollout, which may be what repairs the backups, and takes its own.
func (p *planner) backsUpFirst() bool {
	mayBeDead := func(n clusterdir.Node) bool { return p.view.Describes(n) && !n.Answers() }
	return p.mode == changing && p.startsNothing() && slices.ContainsFunc(p.view.Nodes, mayBeDead)
}

func (p *planner) backUpBeforeWaiting() []Action {
	if !p.backsUpFirst() {
		return nil
	}
	return actions(kindBackup, p.backups...)
}

func (p *planner) backUp() []Action {
	isAllowed := p.mode == changing || (p.established && p.stale == nil)
	if !isAllowed || p.backsUpFirst() {
		return nil
	}
	return actions(kindBackup, p.backups...)
}

// awaitRevival ends when the cluster serves. The next plan deals with the machines that are still missing.
func (p *planner) awaitRevival() []Action {
	hasActed := len(p.powerOn())+len(p.sign()) > 0 || p.replaces()
	mayRevive := (hasActed || p.hasShareWork) && (p.replaces() || !p.view.AllAreEmpty())
	if p.blocked != nil && !mayRevive {
		return nil
	}
	someAreLost := p.blocked != nil || len(p.Options.Replace) > 0
	return actions(kindWait, p.steps.awaitStep(func(v clusterdir.View) bool { return someAreLost || v.Serves() }))
}

func (p *planner) awaitMembers() []Action {
	grows := p.machines.startsMachines()
	canHelp := len(p.machines.PowerOn) > 0 || p.hasShareWork || len(p.unsettled) > 0
	isIncomplete := grows || canHelp || awaitsHolders(p.view) || p.view.CheckNoneIsHeld(p.Dir) != nil
	switch {
	case p.shrinksInventory() && isIncomplete:
		return actions(kindWait, p.steps.awaitAllStep())
	case p.postponesVotes():
		return actions(kindWait, p.steps.awaitStandbysStep())
	case grows, !p.established, canHelp && !p.changesAfterWait(): // A failing node must not hold up the rollout that repairs it.
		return actions(kindWait, p.steps.awaitStep(func(clusterdir.View) bool { return false }))
	}
	return nil
}

func (p *planner) shrinksInventory() bool {
	return p.established && len(p.machines.Remove) > 0 && p.machines.Group == nil
}

func (p *planner) changesAfterWait() bool { return p.rollsOutLast() || len(p.machines.Remove) > 0 }

// postponesVotes reports whether a backup can fill the time in which new standbys wait for their votes.
func (p *planner) postponesVotes() bool {
	hasNewStandbys := p.Provider.Cluster().Size > 1 && (!p.established || p.machines.startsMachines())
	return hasNewStandbys && len(p.backups) > 0 && !p.changesAfterWait()
}

func (p *planner) awaitVotes() []Action {
	if !p.postponesVotes() {
		return nil
	}
	return actions(kindWait, p.steps.awaitVotesStep())
}

func (p *planner) signFirstCA() []Action {
	if p.established {
		return nil
	}
	return actions(kindSign, p.steps.signAfterStartStep())
}

func (p *planner) backUpBeforeChange() []Action {
	if !p.changesAfterWait() {
		return nil
	}
	return p.freshBackup()
}

// freshBackup returns nothing while no node can take one.
func (p *planner) freshBackup() []Action {
	if !p.established || p.isMoving() {
		return nil
	}
	return actions(kindBackup, backups.BeforeChange(p.Run))
}

func (p *planner) removeMachines() []Action { return p.steps.untilNoticed(p.machines.Remove) }

// keepImage comes last, because it may take a bake.
func (p *planner) keepImage() []Action { return actions(kindKeepImage, p.keeping...) }
