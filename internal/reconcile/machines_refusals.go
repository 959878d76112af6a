package reconcile

import (
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
)

// These refusals come before the question. Those that need fresh evidence are the [Guard]'s.

// block keeps the directory from being applied, but still allows the replacement of another machine.
func (p *machinePlanner) block(err error) { p.plan.Blocked = errors.Join(p.plan.Blocked, err) }

// refuse also keeps every machine from being created or destroyed.
func (p *machinePlanner) refuse(err error) {
	p.block(err)
	p.plan.Repairs = false
	p.plan.Prepare = nil
	p.plan.Add = nil
	p.plan.Replace = nil
	p.plan.Remove = nil
}

// isLost reports whether new machines would have nothing to join.
func (p *machinePlanner) isLost() bool {
	mayReturn := func(m platform.Machine) bool {
		if m.Power == platform.Unknown {
			return m.Problem == nil && !m.Surplus && !p.isNamed(m)
		}
		return m.Power != platform.Absent
	}
	anyAnswers := slices.ContainsFunc(p.view.Nodes, clusterdir.Node.Answers)
	return p.record.ClusterID != "" && !anyAnswers && !slices.ContainsFunc(p.listing.Machines, mayReturn)
}

// hasOnlySuccessors reports whether a group has replaced every member, so that its machines wait for a cluster in vain.
func (p *machinePlanner) hasOnlySuccessors() bool {
	allAnswer := len(p.view.Nodes) == len(p.existing())
	return p.isGroup() && p.record.ClusterID != "" && allAnswer && p.view.AllAreEmpty()
}

func (p *machinePlanner) lostError() error {
	var problems []error
	for _, m := range p.listing.Machines {
		problems = append(problems, m.Problem)
	}
	lost := hints.With(ErrLost, "if its machines still exist, correct "+p.listing.File+" or switch them on; if they are lost, run "+
		p.Dir.Command("up", "--restore", "BACKUP"))
	return errors.Join(append(problems, hints.With(lost, p.listing.LostHint))...)
}

// checkReplacement examines --replace-machine for an inventory.
func (p *machinePlanner) checkReplacement() error {
	switch {
	case !p.hadCluster():
		return nil
	case len(p.Options.Replace) > 1:
		return hints.With(errors.New("--replace-machine names several machines"), "replace one at a time")
	case len(p.listing.Machines) == 1 && p.isToBeReplaced(p.listing.Machines[0]):
		return hints.With(fmt.Errorf("%s is the only machine, so its data would be lost", p.listing.Machines[0].Name),
			"add machines first, or add --restore BACKUP")
	}
	return nil
}

// checkGroupCanShrink refuses to destroy a machine of a cluster that is down. A first plan may bring the cluster back.
func (p *machinePlanner) checkGroupCanShrink(leaving []platform.Machine) error {
	allAreNamed := len(platform.Select(leaving, p.isNamed)) == len(leaving)
	mayGoUnasked := allAreNamed && p.plan.Guard.neverStarted(p.view)
	if len(leaving) == 0 || p.view.Serves() || mayGoUnasked {
		return nil
	}
	return hints.With(fmt.Errorf("no node serves, so nothing shows that the cluster can lose %s", listMachines(leaving)),
		"bring the cluster back first, or restore a backup with --restore; if it has never started, name the machines with --replace-machine")
}

// checkNotLeftOut returns an error for an unreachable machine that could form a second cluster if it were switched on.
func (p *machinePlanner) checkNotLeftOut(m platform.Machine) error {
	if m.Stage != platform.Started || p.node(m).Answers() {
		return nil
	}
	members := p.view.Members()
	isUnlisted := members != nil && !slices.ContainsFunc(members, m.Runs)
	switch {
	case p.view.IsLeftOutAt(m.Hosts...):
		return errors.Join(m.Problem, p.view.LeftOut(p.Dir, m.Name))
	case isUnlisted && m.Power == platform.Off:
		return hints.With(p.view.LeftOut(p.Dir, m.Name), "if it has never joined, switch it on yourself instead")
	}
	return nil
}

// blockUnknownMembers finds the members that are neither in the inventory nor about to be removed.
func (p *machinePlanner) blockUnknownMembers() {
	if p.Provider.Cluster().Adopted { // Its earlier servers are members too.
		return
	}
	for _, member := range p.view.Members() {
		if slices.ContainsFunc(p.listing.Machines, func(m platform.Machine) bool { return m.Runs(member) }) {
			continue
		}
		p.block(hints.With(fmt.Errorf("no machine block describes the member at %s", member.Host),
			"pull the directory, or restore its block and its address in "+p.listing.File+"; if the machine is gone for good, run "+
				hints.Quote("vault", "operator", "raft", "remove-peer", member.NodeID)))
	}
}

// checkAllAreNamed makes the admin name each machine that a restore gives up, and that may still exist.
func (p *machinePlanner) checkAllAreNamed(existing []platform.Machine) error {
	unnamed := platform.Select(existing, func(m platform.Machine) bool { return !p.isNamed(m) })
	if len(unnamed) == 0 {
		return nil
	}
	hint := "bring the cluster back with " + p.Dir.Command("up") + "; if that data is lost, add " + hints.Quote(replaceFlags(unnamed)...)
	if !p.Dir.IsCopy() {
		hint += "; to practise while the cluster is in use, name no machine, and see imagebuild help copy"
	}
	return hints.With(fmt.Errorf("%s may still exist, and may hold newer data than the backup", listMachines(unnamed)), hint)
}
