package reconcile

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/platform"
)

// planRestore starts only the first machine. No earlier one may keep its disk, because the old members would form a second
// cluster with the same id as soon as they were switched on.
func (p *machinePlanner) planRestore() error {
	first := p.listing.Machines[0]
	earlier := platform.Select(p.listing.Machines[1:], func(m platform.Machine) bool { return m.MayHaveData })
	replacesFirst := first.MayHaveData && !p.continuesRestore(first)
	if replacesFirst {
		earlier = slices.Insert(earlier, 0, first)
	}
	existing := p.mayStillExist(earlier)
	if p.mayBeCopy(existing) {
		p.planCopy(existing)
		return nil
	}
	if p.isGroup() {
		p.prepareGroup()
	}
	if replacesFirst {
		first.Stage = platform.Missing
		p.toAdd = append(p.toAdd, first)
	} else {
		p.keepForRestore(first)
	}
	for _, m := range earlier {
		p.plan.Add = append(p.plan.Add, p.destroy(m, platform.Restore))
	}
	return p.checkAllAreNamed(existing)
}

// continuesRestore reports whether a machine is that of this restore. The same command line must not destroy it again.
func (p *machinePlanner) continuesRestore(m platform.Machine) bool {
	if !m.ForRestore {
		return false
	}
	if !p.isToBeReplaced(m) {
		return true
	}
	// The machine of a restore that has finished has got another node.hcl since.
	awaitsArchive := m.IsCurrent && p.node(m).Is(operator.ServerUninitialized)
	hasPredecessorsName := !p.isGroup()
	return hasPredecessorsName && (awaitsArchive || backups.Restoring(p.Dir))
}

func (p *machinePlanner) keepForRestore(m platform.Machine) {
	if p.isToBeReplaced(m) && backups.Restoring(p.Dir) {
		p.warn(fmt.Sprintf("%s is not replaced again, because a restore has begun on it. To give that restore up, delete %s.",
			m.Name, p.Dir.Path(backups.ProgressFile)))
	}
	p.block(p.checkNotLeftOut(m))
	if m.Stage == platform.Started { // The restore needs its answer.
		m.Stage = platform.Starting
	}
	p.planKeeping(m)
}
