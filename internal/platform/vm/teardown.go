package vm

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
)

// PlanTeardown implements [platform.Provider]. With scripts it takes two runs: the first gives the machines up and leaves
// their destruction to a person, and the second forgets them once their nodes no longer answer.
func (s *Provider) PlanTeardown(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (platform.Teardown, error) {
	p := &driver{Provider: s, run: r, view: v, states: map[string]platform.Power{}}
	if err := p.load(ctx); err != nil {
		return platform.Teardown{}, err
	}
	t := platform.Teardown{Machines: p.remainingMachines(), Left: p.leftovers}
	if err := p.checkOwnMachines(t.Machines); err != nil {
		return platform.Teardown{}, err
	}
	t.Warnings = p.outdatedRecords(t.Machines)
	names := strings.Join(platform.Names(t.Machines), ", ")
	switch {
	case len(t.Machines) > 0 && t.Machines[0].Power == platform.Unknown:
		t.Destroy = []clusterdir.Step{{
			Title: fmt.Sprintf("Write the hypervisor's commands that DESTROY THE MACHINES of %s, with their disks.", names),
			Do:    func(ctx context.Context) error { return p.handOverAll(ctx, t.Machines) },
		}}
	case len(t.Machines) > 0:
		t.Destroy = []clusterdir.Step{{Title: fmt.Sprintf("DESTROY THE MACHINES of %s, with their disks.", names), Do: p.forgetAll}}
	case len(p.known) > 0:
		t.Destroy = []clusterdir.Step{{Title: "Forget the machines, which are gone or were given up. None of their nodes answers.", Do: p.forgetAll}}
	}
	return t, nil
}

// checkOwnMachines protects the original from a clone that was edited for a practice restore, which has not begun.
func (p *driver) checkOwnMachines(machines []platform.Machine) error {
	isOwn := func(m platform.Machine) bool {
		r := p.known[m.Address]
		return !r.hasStarted() || !p.isElsewhere(r)
	}
	if len(machines) == 0 || slices.ContainsFunc(machines, isOwn) || p.run.Options.AllowOutdated {
		return nil
	}
	return hints.With(fmt.Errorf("%s describes none of the machines in %s, so they may be those of another copy", p.Written.Path, p.records),
		"a clone in which no restore has begun has no machines, so just delete it; to destroy the recorded machines, run "+p.run.RepeatWith("--allow-outdated"))
}

// remainingMachines leaves out those that are gone, and those that were given up and no longer answer.
func (p *driver) remainingMachines() []platform.Machine {
	var all []platform.Machine
	for _, m := range p.wanted.Machines {
		all = append(all, platform.Machine{Name: m.Name, Address: m.Address, MayHaveData: p.mayExist(m)})
	}
	for _, r := range p.former() {
		all = append(all, platform.Machine{Name: r.Name, Address: r.Address, MayHaveData: !r.isVacant(), Surplus: true})
	}
	for i, m := range all {
		all[i].Power = p.states[m.Address]
		all[i].MayHaveData = m.MayHaveData || p.view.NodeAt(m.Address).Answers()
	}
	return platform.Select(all, func(m platform.Machine) bool { return m.MayHaveData && m.Power != platform.Absent })
}

// outdatedRecords finds the machines that another copy of the directory may have replaced.
func (p *driver) outdatedRecords(machines []platform.Machine) []string {
	var warnings []string
	for _, m := range machines {
		recorded := p.known[m.Address].current()
		n := p.view.NodeAt(m.Address)
		if n.Answers() && recorded.NodeID != "" && recorded.NodeID != n.Status.NodeID {
			warnings = append(warnings, fmt.Sprintf("%s runs another node than %s records. If its machine was replaced, pull the directory, "+
				"because the hypervisor then has no machine %s.", m.Name, p.records, recorded.Label))
		}
	}
	return warnings
}

// current returns the last machine at the record's address.
func (r record) current() Machine {
	if r.isVacant() {
		return *r.Predecessor
	}
	return r.Machine
}

// handOverAll writes the scripts before it changes the records, so that no machine is given up without one.
func (p *driver) handOverAll(ctx context.Context, machines []platform.Machine) error {
	if err := p.destroyPredecessors(ctx); err != nil {
		return err
	}
	for _, m := range machines {
		if p.known[m.Address].isVacant() {
			continue
		}
		old := p.present(m)
		if err := p.destroy(ctx, old); err != nil {
			return err
		}
		if err := p.vacate(old); err != nil {
			return err
		}
	}
	again := clusterdir.Task{Text: "Then finish the teardown." + p.run.Dir.CommitAdvice(commitFirst),
		Commands: []string{p.run.DestroyCommand()}}
	return &clusterdir.Pending{Tasks: append(p.tasks, again)}
}

// forgetAll has the hypervisor destroy every recorded machine, and then deletes the records.
func (p *driver) forgetAll(ctx context.Context) error {
	if err := p.destroyPredecessors(ctx); err != nil {
		return err
	}
	for _, r := range slices.DeleteFunc(p.known.sorted(), record.isVacant) {
		if err := p.destroy(ctx, r.Machine); err != nil {
			return err
		}
		if err := p.tidy(p.run, r.Machine); err != nil {
			return err
		}
	}
	return p.records.write(records{})
}

// leftovers repeats the scripts, because a node that does not answer may only be switched off.
func (p *driver) leftovers(context.Context) ([]platform.Leftover, error) {
	var left []platform.Leftover
	for _, task := range p.tasks {
		task.Text = "Only the hypervisor knows whether this has been done: " + task.Text
		left = append(left, platform.Leftover{Task: task, MayCost: true})
	}
	return left, nil
}
