package vm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
)

// former returns the records whose addresses the inventory no longer contains.
func (p *planner) former() []record {
	return slices.DeleteFunc(p.known.sorted(), func(r record) bool {
		return slices.ContainsFunc(p.wanted.Machines, func(m inventory.Machine) bool { return m.Address == r.Address })
	})
}

func (p *planner) planRemovals() {
	former := p.former()
	var names []string
	for _, r := range former {
		p.planMove(r)
		if p.existed { // The others may need its vote until it has left.
			p.revive(r)
		}
		name := r.Name + " at " + r.Address
		names = append(names, name)
		p.work.Remove = append(p.work.Remove, clusterdir.Step{Title: "Remove " + name + " from the cluster.",
			Do: func(ctx context.Context) error { return p.leave(ctx, r.Machine, p.Cluster().Size) }})
	}
	if len(former) > 0 {
		title := fmt.Sprintf("GIVE UP THE DISKS of %s with their audit logs.", strings.Join(names, ", "))
		p.work.Remove = append(p.work.Remove, clusterdir.Step{Title: title, Do: p.destroyFormer})
	}
	isFormer := func(member operator.Member) bool {
		return slices.ContainsFunc(former, func(r record) bool { return r.runs(member) })
	}
	p.work.Blocked = errors.Join(p.work.Blocked, p.CheckMembers(p.view, isFormer))
}

// planMove is for a machine whose address was edited. A mistake there must not remove a member.
func (p *planner) planMove(r record) {
	i := slices.IndexFunc(p.wanted.Machines, func(m inventory.Machine) bool { return m.MAC == r.MAC || m.Name == r.Name })
	if i < 0 || r.isVacant() {
		return
	}
	if r.hasStarted() || slices.ContainsFunc(p.view.Members(), r.runs) {
		p.block(fmt.Errorf("%s was created with the address %s, and cannot move to %s", r.Name, r.Address, p.wanted.Machines[i].Address),
			"write the old address again; for a new machine, also choose another name and another mac")
		return
	}
	title := fmt.Sprintf("Give up the machine of %s at %s, whose node has never started.", r.Name, r.Address)
	p.work.Add = append(p.work.Add, p.giveUpStep(title, r.Machine, p.Cluster().Size))
}

// runs also compares the address, because a reset gives a node another id.
func (m Machine) runs(member operator.Member) bool {
	return member.Host == m.Address || (m.NodeID != "" && member.NodeID == m.NodeID)
}

func (p *planner) destroyFormer(ctx context.Context) error {
	p.tasks = nil // The new machines have started.
	for _, r := range p.former() {
		if err := p.giveUp(r.Machine); err != nil {
			return err
		}
		if err := p.destroy(ctx, *p.known[r.Address].Predecessor); err != nil {
			return err
		}
		delete(p.known, r.Address)
	}
	if err := p.records.write(p.known); err != nil {
		return err
	}
	if len(p.tasks) > 0 {
		return p.pending()
	}
	return nil
}
