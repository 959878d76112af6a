package vm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform"
)

// driver implements [platform.Driver], and contains what the steps of one plan share.
type driver struct {
	*Provider
	run     *clusterdir.Run
	live    cluster
	view    clusterdir.View
	wanted  *inventory.Inventory // for new machines
	known   records
	states  map[string]platform.Power // by address
	existed bool                      // the cluster
	// formerHosts are where the members of the machines in [driver.followReplaced] are, by their new addresses.
	formerHosts map[string][]string
	// hasForgotten means that the records which are missing were taken away by a teardown, or for a copy.
	hasForgotten bool
	// tasks are what the steps have left to a person so far.
	tasks []clusterdir.Task
}

var _ platform.Provider = (*Provider)(nil)

// List implements [platform.Provider].
func (s *Provider) List(ctx context.Context, r *clusterdir.Run, v clusterdir.View, _ clusterdir.Image) (platform.Listing, error) {
	if err := s.CheckRun(r); err != nil {
		return platform.Listing{}, err
	}
	p := &driver{Provider: s, run: r, live: s.cluster(r), view: v, states: map[string]platform.Power{}}
	if err := p.load(ctx); err != nil {
		return platform.Listing{}, err
	}
	finish, err := p.finishSteps(ctx)
	if err != nil {
		return platform.Listing{}, err
	}
	listing := platform.Listing{Driver: p, File: s.Written.Path, Finish: finish, HasRecords: len(p.known) > 0, Records: []string{string(s.records)}}
	for _, m := range p.wanted.Machines {
		listed := p.describe(m)
		isToBeReplaced := slices.Contains(r.Options.Replace, m.Name) && !listed.IsBeingReplaced
		if !isToBeReplaced && !p.isRestore() { // While the records and the inventory disagree, a name may mean another machine.
			listing.Refusal = errors.Join(listing.Refusal, listed.Problem, p.checkPredecessor(m))
			listed.Problem = nil
		}
		listing.Machines = append(listing.Machines, listed)
	}
	for _, r := range slices.DeleteFunc(p.former(), record.awaitsDestruction) {
		m, err := p.describeFormer(r)
		listing.Machines = append(listing.Machines, m)
		listing.Refusal = errors.Join(listing.Refusal, err)
	}
	return listing, nil
}

func (p *driver) load(ctx context.Context) error {
	last, err := p.run.Dir.Record()
	if err != nil {
		return err
	}
	p.existed = last.ClusterID != ""
	p.hasForgotten = last.Teardown.HasBegun() || p.run.Dir.IsCopy()
	p.wanted, err = p.ForNewMachines(p.run)
	if err != nil {
		return err
	}
	p.known, err = p.records.read()
	if err != nil {
		return err
	}
	p.followReplaced()
	addresses := slices.Collect(maps.Keys(p.known))
	for _, m := range p.wanted.Machines {
		addresses = append(addresses, m.Address)
	}
	for _, address := range addresses {
		p.states[address], err = p.hypervisor.State(ctx, p.known[address].Machine)
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *driver) describe(m inventory.Machine) platform.Machine {
	r := p.known[m.Address]
	listed := platform.FromInventory(m, p.view)
	listed.HasNodeID = r.hasNodeID
	listed.Hosts = slices.Concat(listed.Hosts, p.formerHosts[m.Address])
	listed.Power = p.states[m.Address]
	listed.MayHaveData = p.mayExist(m)
	isGone := r.hasStarted() && listed.Power == platform.Absent
	listed.Elsewhere = p.isElsewhere(r)
	listed.ForRestore = r.Purpose == restores && !isGone && !listed.Elsewhere
	canGoOn := r.MAC == m.MAC && !p.hasOutdatedSeed(m) && !p.lacksTicket(r) && p.checkFirstShares(m) == nil
	listed.IsBeingReplaced = r.Predecessor != nil && listed.Power == platform.Unknown && canGoOn
	listed.Stage = p.stage(listed)
	listed.Problem = p.problem(m, listed.Stage)
	if listed.Stage == platform.Started && listed.Power == platform.Unknown && !p.view.NodeAt(m.Address).Answers() {
		listed.Warning = fmt.Sprintf("%s does not answer. Switch its machine on; %s.", m.Name, p.run.ReplaceHint(m.Name))
	}
	return listed
}

// stage never takes a machine that may have data for a missing one.
func (p *driver) stage(m platform.Machine) platform.Stage {
	r := p.known[m.Address]
	n := p.view.NodeAt(m.Address)
	answers := n.Answers() && !r.isPredecessor(n)
	nobodyCanTell := p.existed && !p.view.Serves() && !p.isRestore()
	// This copy of the directory may have missed the machine's start.
	mayHaveBeenMember := nobodyCanTell && (r.Purpose == founds || len(p.known) == 0)
	switch {
	case r.hasStarted():
		return platform.Started
	case answers && (n.Status.Certificate == nil || r.Ticket != ""): // An interrupted run has not ended the ticket.
		return platform.Starting
	case answers, mayHaveBeenMember, slices.ContainsFunc(p.view.Members(), m.Runs):
		return platform.Started
	case m.Power == platform.Absent || m.Power == platform.Unknown:
		return platform.Missing
	}
	return platform.Starting
}

func (p *driver) problem(m inventory.Machine, stage platform.Stage) error {
	r := p.known[m.Address]
	n := p.view.NodeAt(m.Address)
	hasCertificate := n.Answers() && !r.isPredecessor(n) && n.Status.Certificate != nil
	switch {
	case r.Label != "" && r.MAC != m.MAC:
		return hints.With(fmt.Errorf("%s was created with the MAC address %s", m.Name, r.MAC),
			"write that address again; "+p.run.ReplaceHint(m.Name))
	case stage == platform.Started, hasCertificate:
		return nil
	case !n.Answers() && nodeclient.MayBeAlive(n.Err) && r.Predecessor == nil:
		return hints.With(fmt.Errorf("a node that this directory does not know answers at the address of %s: %w", m.Name, n.Err),
			"if its seed was written on another computer, get "+string(p.records)+" from there; otherwise correct the address")
	case p.hasOutdatedSeed(m):
		return hints.With(fmt.Errorf("the seed of %s was written for a %s, which is no longer due", m.Name, r.Purpose),
			p.run.ReplaceHint(m.Name))
	}
	return p.checkFirstShares(m)
}

func (p *driver) checkFirstShares(m inventory.Machine) error {
	if hasUnusedSeed := p.known[m.Address].Ticket != ""; hasUnusedSeed {
		return p.CheckSeed(p.run, p.view, m)
	}
	return nil
}

// checkPredecessor concerns all machines, because the creation of any one destroys every predecessor.
func (p *driver) checkPredecessor(m inventory.Machine) error {
	old := p.known[m.Address].Predecessor
	isMember := old != nil && slices.ContainsFunc(p.view.Members(), func(member operator.Member) bool { return old.hasNodeID(member.NodeID) })
	if !isMember {
		return nil
	}
	return hints.With(fmt.Errorf("the earlier machine of %s was given up, but it is a member of the cluster", m.Name),
		"to keep it, restore "+string(p.records)+" from version control")
}

// describeFormer returns an error for a machine whose block has changed, and is not being relocated. A mistake there must not
// remove a member.
func (p *driver) describeFormer(r record) (platform.Machine, error) {
	listed := platform.Machine{Name: r.Name, Address: r.Address, Hosts: []string{r.Address}, HasNodeID: r.hasNodeID,
		Power: p.states[r.Address], MayHaveData: !r.isVacant(), Surplus: true, Elsewhere: p.isElsewhere(r)}
	i := slices.IndexFunc(p.wanted.Machines, func(m inventory.Machine) bool { return m.MAC == r.MAC || m.Name == r.Name })
	if i < 0 || r.isVacant() || p.isRestore() {
		return listed, nil
	}
	if r.hasStarted() || slices.ContainsFunc(p.view.Members(), listed.Runs) {
		return listed, hints.With(fmt.Errorf("%s was created with the address %s and the MAC address %s, and its record does not fit the block at %s",
			r.Name, r.Address, r.MAC, p.wanted.Machines[i].Address),
			"to move the machine, keep its mac, and let it finish its start at the old address first; for a new machine, choose another name and another mac")
	}
	listed.Conflicts = true
	return listed, nil
}

func (m Machine) hasNodeID(id string) bool { return m.NodeID != "" && m.NodeID == id }

// former returns the records whose addresses the inventory no longer contains.
func (p *driver) former() []record {
	return slices.DeleteFunc(p.known.sorted(), func(r record) bool { return p.describes(r.Address) })
}

func (s *Provider) describes(address string) bool {
	return slices.ContainsFunc(s.Written.Machines, func(m inventory.Machine) bool { return m.Address == address })
}

// isElsewhere returns [platform.Machine.Elsewhere] for a record, which may be zero.
func (p *driver) isElsewhere(r record) bool {
	hasItsMAC := func(m inventory.Machine) bool { return m.MAC == r.MAC }
	return r.MAC != "" && p.states[r.Address] == platform.Unknown && !slices.ContainsFunc(p.wanted.Machines, hasItsMAC)
}

// mayExist reports whether there may be a machine at the address of m that has not been given up.
func (p *driver) mayExist(m inventory.Machine) bool {
	r, isKnown := p.known[m.Address]
	if isKnown {
		return !r.isVacant()
	}
	n := p.view.NodeAt(m.Address)
	recordsAreLost := p.existed && !p.hasForgotten && len(p.known) == 0 && p.states[m.Address] == platform.Unknown
	return n.Answers() || nodeclient.MayBeAlive(n.Err) || recordsAreLost
}

func (p *driver) hasOutdatedSeed(m inventory.Machine) bool {
	r := p.known[m.Address]
	return r.Ticket != "" && r.Purpose != p.purposeOf(m)
}

func (p *driver) purposeOf(m inventory.Machine) purpose {
	switch {
	case p.isRestore():
		return restores
	case m.Config.Bootstrap != nil:
		return founds
	}
	return joins
}

func (p *driver) isRestore() bool { return p.run.Options.Restore != "" }
