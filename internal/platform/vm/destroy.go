package vm

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
)

// Destroy implements [platform.Driver]. It only records the machine as a predecessor. The next creation, or else the step
// of [platform.Listing.Finish], has the hypervisor destroy it, so that a user gets all scripts at once.
func (p *driver) Destroy(d platform.Destruction) clusterdir.Step {
	old := p.present(d.Machine)
	return clusterdir.Step{Title: destructionTitle(d), Do: func(ctx context.Context) error {
		if err := d.Release(ctx); err != nil {
			return err
		}
		return p.vacate(old)
	}}
}

func destructionTitle(d platform.Destruction) string {
	switch {
	case d.Reason == platform.Restore:
		return fmt.Sprintf("GIVE UP THE DISK of %s at %s, which may hold newer data than the backup.", d.Name, d.Address)
	case d.Conflicts:
		return fmt.Sprintf("Give up the machine of %s at %s, whose node has never started.", d.Name, d.Address)
	case d.Surplus:
		return fmt.Sprintf("Remove %s at %s from the cluster, and GIVE UP ITS DISK.", d.Name, d.Address)
	}
	return fmt.Sprintf("Remove %s from the cluster, and GIVE UP ITS DISK.", d.Name)
}

// present describes the machine that has the address of m now, even if it has no record.
func (p *driver) present(m platform.Machine) Machine {
	old := p.known[m.Address].Machine
	if m.Surplus {
		return old
	}
	old.Name = m.Name
	old.Address = m.Address
	old.MAC = cmp.Or(old.MAC, p.block(m).MAC)
	if i := slices.IndexFunc(p.view.Members(), m.Runs); i >= 0 {
		old.NodeID = p.view.Members()[i].NodeID
	}
	if n := p.view.NodeAt(m.Address); n.Answers() {
		old.NodeID = n.Status.NodeID
	}
	return old
}

// vacate frees a machine's address for a successor.
func (p *driver) vacate(old Machine) error {
	if p.known[old.Address].isVacant() {
		return nil // An earlier step or run has done it.
	}
	if err := p.save(record{Machine: Machine{Name: old.Name, MAC: old.MAC, Address: old.Address}, Predecessor: &old}); err != nil {
		return err
	}
	return p.tidy(p.run, old)
}

func (p *driver) destroyPredecessors(ctx context.Context) error {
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

func (p *driver) destroy(ctx context.Context, m Machine) error {
	tasks, err := p.hypervisor.Destroy(ctx, p.run, m)
	p.tasks = append(p.tasks, tasks...)
	return err
}
