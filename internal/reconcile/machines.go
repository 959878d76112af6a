package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/platform"
)

// MachinePlan says what happens to which machines. [phases] puts its parts in order, among the other actions.
type MachinePlan struct {
	// PowerOn lets existing machines boot. For a group, it renews what they need for that.
	PowerOn []Action
	// Prepare publishes a group's image, removes the members without a machine, and applies the template.
	Prepare []Action
	// Add starts the missing machines. It first destroys those in their way, which are no members of a cluster that serves.
	Add []Action
	// Replace destroys machines, and starts their successors.
	Replace []Action
	// Remove destroys the surplus machines, and ends with whatever must wait for that or for the first start.
	Remove []Action

	// Copy takes the place of all other parts if a restore may be a practice. Original then names the machines that may exist.
	Copy     []Action
	Original []string

	Guard *Guard
	// Group is nil if an inventory names each machine.
	Group *platform.Group
	// Blocked says why the directory cannot be applied. up still switches on and unseals what it can, and then fails with it.
	Blocked error
	// Repairs lets Replace run despite Blocked, so that two broken machines can be replaced one after the other.
	Repairs  bool
	Warnings []string
}

func (p MachinePlan) startsMachines() bool { return len(p.Add)+len(p.Replace) > 0 }

func (p MachinePlan) configMayChange() bool { return p.Group != nil && p.Group.ConfigMayChange }

// ErrLost blocks the plan for a cluster that only a restore can bring back.
var ErrLost = errors.New("the cluster has existed, but no node answers, and no machine is known that could bring it back")

// machinePlanner makes the same decisions for all platforms.
type machinePlanner struct {
	*clusterdir.Run
	listing platform.Listing
	view    clusterdir.View
	record  clusterdir.Record

	plan             MachinePlan
	toPowerOn, toAdd []platform.Machine
}

// PlanMachines compares the machines with the directory and the run's options. It changes nothing.
func PlanMachines(ctx context.Context, r *clusterdir.Run, v clusterdir.View, image clusterdir.Image, cluster Cluster) (MachinePlan, error) {
	listing, err := r.Provider.(platform.Provider).List(ctx, r, v, image)
	if err != nil {
		return MachinePlan{}, err
	}
	record, err := r.Dir.Record()
	if err != nil {
		return MachinePlan{}, err
	}
	p := &machinePlanner{Run: r, listing: listing, view: v, record: record}
	p.plan = MachinePlan{Group: listing.Group, Warnings: listing.Warnings}
	p.plan.Guard = &Guard{run: r, cluster: cluster, planned: v, audit: backups.AuditSaver(r), hadCluster: p.hadCluster(), inGroup: p.isGroup()}
	p.decide()
	return p.plan, nil
}

func (p *machinePlanner) decide() {
	refusal := p.listing.Refusal
	switch {
	case p.isTornDown():
		refusal = p.tornDownError()
	case p.isGroup() && refusal != nil: // The machines may be those of another cluster.
	case p.isRestore():
		refusal = errors.Join(refusal, p.planRestore())
	case len(p.view.Relocations) > 0: // The listing may take these machines for surplus and for missing ones.
		refusal = nil
		p.planRelocation()
	case p.isLost():
		refusal = errors.Join(refusal, p.lostError())
	case p.hasOnlySuccessors():
		refusal = hints.With(errors.New("the cluster has existed, but all machines of its group are new, and have no data"),
			"if earlier machines exist outside the group, start them; if they are lost, run "+p.Dir.Command("up", "--restore", "BACKUP"))
	case p.isGroup():
		refusal = p.planGroup()
	default:
		refusal = errors.Join(refusal, p.planInventory())
	}
	if len(p.toPowerOn) > 0 {
		p.plan.PowerOn = append(p.plan.PowerOn, actions(kindPowerOn, p.listing.Driver.PowerOn(p.toPowerOn)...)...)
	}
	p.planServerStart()
	p.plan.Add = append(p.plan.Add, p.create(p.toAdd)...)
	if refusal != nil {
		p.refuse(refusal)
	}
	if p.isGroup() {
		p.attachGroupCheck()
	}
	if p.record.Teardown.IsUnfinished() {
		p.warn(p.record.Teardown.Author + " has begun to destroy the cluster. To finish that instead, run " + p.Dir.Command("destroy"))
	}
	if len(p.plan.PowerOn) > 0 || p.plan.startsMachines() {
		p.warn(p.listing.BootWarnings...)
	}
}

// planRelocation only switches on the machines that keep their addresses.
func (p *machinePlanner) planRelocation() {
	for _, m := range p.listing.Machines {
		_, isRelocating := p.view.RelocationOf(m.Name)
		if !isRelocating && !m.Surplus && p.checkNotLeftOut(m) == nil {
			p.powerOn(m)
		}
	}
}

// planInventory returns an error if the command line asks for too much.
func (p *machinePlanner) planInventory() error {
	for _, m := range p.listing.Machines {
		switch {
		case m.Surplus:
			p.planRemoval(m)
		case p.isToBeReplaced(m):
			p.planReplacement(m)
		default:
			p.planKeeping(m)
		}
	}
	p.plan.Remove = append(p.plan.Remove, actions(kindProvision, p.listing.Finish...)...)
	p.plan.Repairs = len(p.Options.Replace) > 0
	p.blockUnknownMembers()
	return p.checkReplacement()
}

// planKeeping never takes a machine that may have data for a missing one.
func (p *machinePlanner) planKeeping(m platform.Machine) {
	if err := p.checkNotLeftOut(m); err != nil {
		p.block(err)
		return
	}
	p.powerOn(m)
	if m.Warning != "" {
		p.warn(m.Warning)
	}
	switch {
	case m.Problem != nil:
		p.block(m.Problem)
	case m.Stage == platform.Started && m.Power == platform.Absent:
		p.block(hints.With(fmt.Errorf("the machine of %s is gone", m.Name), p.ReplaceHint(m.Name)))
	case m.Stage == platform.Started:
	case p.isNamed(m) && p.view.Serves(): // An earlier run has destroyed its predecessor.
		p.plan.Replace = append(p.plan.Replace, p.create([]platform.Machine{m})...)
	default:
		p.toAdd = append(p.toAdd, m)
	}
}

func (p *machinePlanner) planRemoval(m platform.Machine) {
	if m.Conflicts {
		p.plan.Add = append(p.plan.Add, p.destroy(m, platform.Shrink))
		return
	}
	if p.hadCluster() { // The others may need its vote until it has left.
		p.powerOn(m)
	}
	p.plan.Remove = append(p.plan.Remove, p.destroy(m, platform.Shrink))
}

func (p *machinePlanner) planReplacement(m platform.Machine) {
	if !p.hadCluster() { // The machines of a first start are created together.
		p.plan.Add = append(p.plan.Add, p.destroy(m, platform.Replace))
		m.Stage = platform.Successor
		p.toAdd = append(p.toAdd, m)
		return
	}
	if !p.view.Serves() { // The cluster may need its vote to come back.
		p.powerOn(m)
	}
	p.plan.Replace = append(p.plan.Replace, p.replace(platform.Replace, m)...)
}

func (p *machinePlanner) powerOn(m platform.Machine) {
	if m.Power == platform.Off && !p.view.IsLeftOutAt(m.Hosts...) {
		p.toPowerOn = append(p.toPowerOn, m)
	}
}

func (p *machinePlanner) create(machines []platform.Machine) []Action {
	if len(machines) == 0 {
		return nil
	}
	return actions(kindCreate, p.listing.Driver.Create(machines)...)
}

// destroy is the only source of destructive actions.
func (p *machinePlanner) destroy(m platform.Machine, reason platform.Reason) Action {
	d := p.plan.Guard.destruction(m, reason)
	return Action{Step: p.listing.Driver.Destroy(d), Kind: kindDestroy, Destroys: &d}
}

func (p *machinePlanner) replace(reason platform.Reason, machines ...platform.Machine) []Action {
	var all []Action
	var successors []platform.Machine
	for _, m := range machines {
		all = append(all, p.destroy(m, reason))
		m.Stage = platform.Successor
		successors = append(successors, m)
	}
	return append(all, p.create(successors)...)
}

func (p *machinePlanner) warn(sentences ...string) {
	p.plan.Warnings = append(p.plan.Warnings, sentences...)
}

func (p *machinePlanner) isGroup() bool { return p.listing.Group != nil }

func (p *machinePlanner) isRestore() bool { return p.Options.Restore != "" }

func (p *machinePlanner) hadCluster() bool { return p.record.ClusterID != "" || p.listing.HadCluster }

func (p *machinePlanner) isNamed(m platform.Machine) bool {
	return slices.Contains(p.Options.Replace, m.Name)
}

func (p *machinePlanner) isToBeReplaced(m platform.Machine) bool {
	return p.isNamed(m) && !m.IsBeingReplaced
}

func (p *machinePlanner) node(m platform.Machine) clusterdir.Node { return p.view.NodeAt(m.Address) }

func listMachines(machines []platform.Machine) string {
	return strings.Join(platform.Names(machines), ", ")
}
