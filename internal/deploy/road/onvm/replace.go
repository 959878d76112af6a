package onvm

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/deploy/rack/inventory"
	"github.com/strongroom/strongroom/internal/deploy/road"
)

// isToBeReplaced is false while a person is carrying out the replacement, so that the command line can be repeated.
func (p *planner) isToBeReplaced(m inventory.Machine) bool {
	r := p.known[m.Address]
	canGoOn := r.MAC == m.MAC && !p.hasOutdatedSeed(m) && !p.lacksTicket(r)
	isUnderWay := r.Predecessor != nil && p.states[m.Address] == Unknown && canGoOn
	return slices.Contains(p.run.Wishes.Replace, m.Name) && !isUnderWay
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
	p.work.Add = append(p.work.Add, road.Step{Title: title, Do: func(ctx context.Context) error {
		old := p.present(m)
		if err := p.leave(ctx, old); err != nil {
			return err
		}
		return p.giveUp(old)
	}})
	p.missing = append(p.missing, m)
	p.awaited = append(p.awaited, m)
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

// leave takes a machine's node out of the cluster, if there is one by now.
func (p *planner) leave(ctx context.Context, m Machine) error {
	v, err := p.live.observe(ctx)
	if err != nil {
		return err
	}
	if !p.existed && !v.Serves() {
		return nil
	}
	if err := p.live.remove(ctx, m); err != nil {
		return fmt.Errorf("cannot remove %s from the cluster, so its machine is untouched: %w", m.Name, err)
	}
	return nil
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
