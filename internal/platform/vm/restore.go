package vm

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// planRestore starts only the first machine. All earlier ones must be given up, because they would form a second cluster
// with the same id as soon as they were switched on.
func (p *planner) planRestore() {
	first := p.wanted.Machines[0]
	earlier := p.wanted.Machines
	if p.continuesRestore(first) {
		earlier = earlier[1:]
		p.planMachine(first)
		p.warnOfBegunRestore(first)
	} else {
		p.missing = append(p.missing, first)
	}
	p.awaited = []inventory.Machine{first}

	for _, m := range earlier {
		if !p.mayExist(m) {
			continue
		}
		if p.states[m.Address] != Absent && !slices.Contains(p.run.Options.Replace, m.Name) {
			p.block(fmt.Errorf("the machine of %s may still exist, and may hold newer data than the archive", m.Name),
				"bring it back with "+p.run.Dir.Command("up")+"; if its data is lost, add --replace-machine "+m.Name)
		}
		p.planGivingUp(p.present(m))
	}
	for _, r := range p.former() {
		if !r.isVacant() {
			p.planGivingUp(r.Machine)
		}
	}
}

// continuesRestore reports whether an interrupted run has made the machine for this restore.
func (p *planner) continuesRestore(first inventory.Machine) bool {
	r := p.known[first.Address]
	isGone := r.hasStarted() && p.states[first.Address] == Absent
	if r.Purpose != restores || isGone {
		return false
	}
	n := nodeAt(p.view, first.Address)
	// The machine of a restore that has finished has got another node.hcl since.
	awaitsArchive := n.Is(operator.ServerUninitialized) && n.Status.ConfigDigest == node.Digest(first.NodeHCL)
	return awaitsArchive || backups.Restoring(p.run.Dir) || !p.isToBeReplaced(first)
}

func (p *planner) warnOfBegunRestore(first inventory.Machine) {
	if p.isToBeReplaced(first) && backups.Restoring(p.run.Dir) {
		p.work.Warnings = append(p.work.Warnings, fmt.Sprintf("%s is not replaced again, because a restore has begun on it. "+
			"To give that restore up, delete %s.", first.Name, p.run.Dir.Path(backups.ProgressFile)))
	}
}

// mayExist reports whether there may be a machine at the address of m that has not been given up.
func (p *planner) mayExist(m inventory.Machine) bool {
	r, isKnown := p.known[m.Address]
	if isKnown {
		return !r.isVacant()
	}
	n := nodeAt(p.view, m.Address)
	recordsAreLost := p.existed && len(p.known) == 0 && p.states[m.Address] == Unknown
	return n.Answers() || nodeclient.MayBeAlive(n.Err) || recordsAreLost
}

func (p *planner) planGivingUp(old Machine) {
	title := fmt.Sprintf("GIVE UP THE DISK of %s, which may hold newer data than the archive.", old.Name)
	p.work.Add = append(p.work.Add, p.giveUpStep(title, old, 0))
}
