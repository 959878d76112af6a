package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/platform"
)

// This file tells a real restore from a practice. A restore is real only if every machine of the cluster is known to be gone,
// or is named.

// mayStillExist returns the machines that a real restore must name. earlier are those that it would give up.
func (p *machinePlanner) mayStillExist(earlier []platform.Machine) []platform.Machine {
	if len(earlier) == 0 && !p.listing.HasRecords && !p.isSettled() {
		return p.unlistedMachines()
	}
	return platform.Select(earlier, func(m platform.Machine) bool { return m.Power != platform.Absent || m.Elsewhere })
}

// isSettled reports whether the directory has seen the cluster's machines go, or has decided about its restore already.
func (p *machinePlanner) isSettled() bool {
	wasTornDown := p.record.Teardown.Finished || p.listing.TornDown
	hasBegun := p.record.Lineage == lineage.Pending
	if wasTornDown || hasBegun || p.Dir.IsCopy() {
		return true
	}
	wasForgotten := p.record.ClusterID == ""
	return wasForgotten && slices.Contains(p.record.Removed, backups.ClusterToRestore(p.Run))
}

// unlistedMachines stands for machines of which the platform knows nothing, as in the clone of a lab, or in another account.
func (p *machinePlanner) unlistedMachines() []platform.Machine {
	names := slices.Collect(maps.Values(p.record.Location.Names))
	if len(names) == 0 {
		names = platform.Names(p.listing.Machines)
	}
	slices.Sort(names)
	var all []platform.Machine
	for _, name := range slices.Compact(names) {
		all = append(all, platform.Machine{Name: cmp.Or(name, p.Provider.Cluster().Name), Elsewhere: true})
	}
	return all
}

// mayBeCopy reports whether nobody has called the cluster lost, and the directory describes none of its machines.
func (p *machinePlanner) mayBeCopy(existing []platform.Machine) bool {
	isInTheWay := func(m platform.Machine) bool { return m.MayHaveData && m.Power != platform.Absent && !m.Elsewhere }
	isUndecided := len(existing) > 0 && len(p.Options.Replace) == 0 && !p.Dir.IsCopy()
	return isUndecided && !slices.ContainsFunc(p.listing.Machines, isInTheWay)
}

// planCopy touches no machine. The next plan restores into a directory that knows none.
func (p *machinePlanner) planCopy(original []platform.Machine) {
	p.plan.Original = platform.Names(original)
	p.plan.Copy = actions(kindCopy, clusterdir.Step{
		Title: fmt.Sprintf("Make %s a COPY for tests, which leaves the original's machines alone, and reaches none of its databases.", p.Dir),
		Do:    func(context.Context) error { return p.Dir.BecomeCopy(p.listing.Records...) },
	})
	p.warn(fmt.Sprintf("Nothing shows that %s are gone. If the cluster is LOST, and this is to take its place, run this instead: %s",
		listMachines(original), p.UpCommand(replaceFlags(original)...)))
	if p.keepsAddresses(original) {
		p.warn("The copy gets addresses of the original, so its network must be cut off from the original's.")
	}
	p.warn("up asks again before it starts a machine, and restores the backup.")
}

func (p *machinePlanner) keepsAddresses(original []platform.Machine) bool {
	return slices.ContainsFunc(original, func(m platform.Machine) bool { return m.Address != "" && !m.Surplus })
}

func replaceFlags(machines []platform.Machine) []string {
	var flags []string
	for _, name := range slices.Compact(slices.Sorted(slices.Values(platform.Names(machines)))) {
		flags = append(flags, "--replace-machine", name)
	}
	return flags
}
