package reconcile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
)

// This file plans the changes of addresses. No step of it destroys a disk, and the next plan does all else that is due.

// planRelocation gives way to a revival if no machine may move. blocked are the other obstacles of the plan.
func (p *planner) planRelocation(blocked error) *plan {
	due := p.due.Relocation
	if refusal := errors.Join(p.stale, due.Refusal, blocked); refusal != nil {
		return p.planIn(reviving, refusal)
	}
	var unreachable error
	p.reseeds, unreachable = p.planReseed()
	if unreachable != nil && len(p.unconfigured()) == 0 {
		return p.planIn(reviving, unreachable)
	}
	return p.planIn(relocating, unreachable)
}

// planReseed returns the actions for the machines that answer at no address, or what a person has to do instead.
func (p *planner) planReseed() ([]Action, error) {
	machines := p.due.Relocation.Unreachable
	if len(machines) == 0 {
		return nil, nil
	}
	step, err := p.Provider.(platform.Relocator).Reseed(p.Run, placementsOf(machines))
	if err != nil {
		return nil, hints.With(fmt.Errorf("there is no answer from %s at the old or the new address, and %w", listRelocations(machines), err),
			"check the power and the addresses, and see imagebuild help unreachable-after-move")
	}
	return []Action{
		{Step: p.steps.afterBeginning(machines, step), Kind: kindRelocate, Stops: relocatedNames(machines)},
		{Step: p.steps.awaitArrivalStep(machines), Kind: kindWait},
	}, nil
}

// unconfigured returns the machines that their network has moved, and whose nodes still state another address.
func (p *planner) unconfigured() []clusterdir.Relocation {
	return slices.DeleteFunc(slices.Clone(p.due.Relocation.Arrived), p.due.Relocation.IsConfigured)
}

// backUpBeforeRelocating takes no backup if only records change.
func (p *planner) backUpBeforeRelocating() []Action {
	if len(p.due.Relocation.Waiting) == 0 {
		return nil
	}
	return p.freshBackup()
}

func (p *planner) relocate() []Action {
	due := p.due.Relocation
	var all []Action
	switch {
	case p.blocked != nil: // The nodes that answer are prepared for a recovery without the others.
		return p.readdress(p.unconfigured()...)
	case len(due.Unsettled()) == 0:
	case due.KeepsQuorum:
		all = p.relocateInTurn()
	default:
		all = p.relocateTogether()
	}
	return append(all, actions(kindRelocate, p.steps.recordAddressesStep(p.view.Relocations))...)
}

// relocateInTurn begins with the reloads by which the other members admit the new addresses.
func (p *planner) relocateInTurn() []Action {
	all := slices.Concat(p.reloads, p.reseeds)
	machines := p.due.Relocation.Unsettled()
	for i, m := range machines {
		all = append(all, p.readdress(m)...)
		all = append(all, Action{Step: p.steps.rejoinStep(m, i < len(machines)-1), Kind: kindRelocate, Stops: []string{m.Name}})
	}
	return all
}

// relocateTogether stops no server that still serves until every machine answers somewhere. The active node comes last, so
// a mistake that all machines share shows while the cluster has its quorum.
func (p *planner) relocateTogether() []Action {
	due := p.due.Relocation
	waiting := slices.Clone(due.Waiting)
	slices.SortStableFunc(waiting, func(a, b clusterdir.Relocation) int { return cmp.Compare(rank(a.Node), rank(b.Node)) })
	reunion := Action{Step: p.steps.reuniteStep(), Kind: kindRelocate, Stops: clusterdir.Names(p.view.Nodes)}
	all := slices.Concat(p.readdress(due.Arrived...), p.reseeds, p.readdress(due.Unreachable...), p.admitRelocated(),
		p.readdress(waiting...), []Action{reunion})
	for i := range all {
		all[i].StopsCluster = true
	}
	return all
}

func rank(n clusterdir.Node) int {
	switch {
	case n.IsActive():
		return 2
	case n.Serves():
		return 1
	}
	return 0
}

// admitRelocated reloads the machines that keep their addresses, also while they have no leader.
func (p *planner) admitRelocated() []Action {
	var staying []string
	for _, m := range p.view.Location.Machines {
		if _, moves := p.view.RelocationOf(m.Name); !moves {
			staying = append(staying, m.Name)
		}
	}
	if len(staying) == 0 {
		return nil
	}
	step := clusterdir.Step{Title: "Have " + strings.Join(staying, ", ") + " admit the new addresses.", Do: p.steps.admitRelocated}
	return []Action{{Step: step, Kind: kindReload, Stops: staying}}
}

func (p *planner) readdress(machines ...clusterdir.Relocation) []Action {
	var all []Action
	for _, m := range machines {
		if !p.due.Relocation.IsConfigured(m) {
			all = append(all, Action{Step: p.steps.readdressStep(m, p.due.Relocation.KeepsQuorum), Kind: kindRelocate, Stops: []string{m.Name}})
		}
	}
	return all
}

// awaitRelocated leaves unreachable machines to the next plan.
func (p *planner) awaitRelocated() []Action {
	if p.blocked != nil || len(p.due.Relocation.Unsettled()) == 0 {
		return nil
	}
	return actions(kindWait, p.steps.awaitStep(func(clusterdir.View) bool { return true }))
}

func (p *planner) relocationWarnings() []string {
	due := p.due.Relocation
	warnings := []string{"No disk is erased. If the directory has other changes, up asks again when the machines have their addresses."}
	if p.view.Serves() && !due.KeepsQuorum && len(due.Unsettled()) > 0 {
		warning := "THE CLUSTER STOPS SERVING until all its servers have restarted, because too few members keep their addresses."
		if p.Provider.Cluster().Size >= 3 {
			warning += " If the old and the new addresses reach each other, you can avoid that by changing one address in each run."
		}
		warnings = append(warnings, warning)
	}
	return append(warnings, "Afterwards, point your DNS and your load balancer at the new addresses.")
}

func placementsOf(machines []clusterdir.Relocation) []clusterdir.Placement {
	var all []clusterdir.Placement
	for _, m := range machines {
		all = append(all, m.Placement)
	}
	return all
}

func relocatedNames(machines []clusterdir.Relocation) []string {
	var names []string
	for _, m := range machines {
		names = append(names, m.Name)
	}
	return names
}

func listRelocations(machines []clusterdir.Relocation) string {
	return strings.Join(relocatedNames(machines), ", ")
}
