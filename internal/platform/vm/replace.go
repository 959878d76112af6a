package vm

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
)

// isToBeReplaced is false while a person is carrying out the replacement, so that the command line can be repeated.
func (p *planner) isToBeReplaced(m inventory.Machine) bool {
	r := p.known[m.Address]
	canGoOn := r.MAC == m.MAC && !p.hasOutdatedSeed(m) && !p.lacksTicket(r)
	isUnderWay := r.Predecessor != nil && p.states[m.Address] == Unknown && canGoOn
	return slices.Contains(p.run.Options.Replace, m.Name) && !isUnderWay
}

func (p *planner) planReplacement(m inventory.Machine) {
	if p.existed && !p.view.Serves() { // The cluster may need its vote to come back.
		p.revive(p.known[m.Address])
	}
	if p.existed && len(p.states) == 1 {
		p.block(fmt.Errorf("%s is the only machine, so its data would be lost", m.Name), "add machines first, or add --restore ARCHIVE")
		return
	}
	title := fmt.Sprintf("Remove %s from the cluster, and GIVE UP ITS DISK with its audit log.", m.Name)
	giveUp := p.giveUpStep(title, p.present(m), p.Cluster().Size-1)
	if !p.existed { // The machines of a first start are created together.
		p.work.Add = append(p.work.Add, giveUp)
		p.missing = append(p.missing, m)
		p.awaited = append(p.awaited, m)
		return
	}
	for _, step := range []clusterdir.Step{giveUp, p.createStep(m), p.admitStep(m)} {
		step.Replaces = true
		p.work.Add = append(p.work.Add, step)
	}
}

// present describes the machine that has the address of m now, even if it has no record.
func (p *planner) present(m inventory.Machine) Machine {
	old := p.known[m.Address].Machine
	old.Name = m.Name
	old.Address = m.Address
	old.MAC = cmp.Or(old.MAC, m.MAC)
	if member, found := memberOf(p.view.Members(), m); found {
		old.NodeID = member.NodeID
	}
	if n := nodeAt(p.view, m.Address); n.Answers() {
		old.NodeID = n.Status.NodeID
	}
	return old
}

// giveUp frees a machine's address for a successor.
func (p *planner) giveUp(old Machine) error {
	if p.known[old.Address].isVacant() {
		return nil // An earlier step or run has done it.
	}
	if err := p.note(record{Machine: Machine{Name: old.Name, MAC: old.MAC, Address: old.Address}, Predecessor: &old}); err != nil {
		return err
	}
	return p.tidy(old)
}

func (p *planner) destroyPredecessors(ctx context.Context) error {
	for _, r := range p.known.sorted() {
		if r.Predecessor == nil {
			continue
		}
		if err := p.destroy(ctx, *r.Predecessor); err != nil {
			return err
		}
	}
	return nil
}

func (p *planner) destroy(ctx context.Context, m Machine) error {
	tasks, err := p.hypervisor.Destroy(ctx, p.run, m)
	p.tasks = append(p.tasks, tasks...)
	return err
}
