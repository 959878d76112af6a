package vm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// planner makes the steps of one round, and contains what they share.
type planner struct {
	*Provider
	run     *clusterdir.Run
	live    cluster
	view    clusterdir.View
	wanted  *inventory.Inventory // for new machines
	known   records
	states  map[string]State // by address
	existed bool             // the cluster

	work             clusterdir.Work
	missing, awaited []inventory.Machine
	gone             []inventory.Machine // members that the hypervisor no longer has
	leftOut          []inventory.Machine // by a recovery; they are not switched on
	// tasks are what the steps have left to a person so far.
	tasks []clusterdir.Task
}

// Plan implements [clusterdir.Provider].
func (s *Provider) Plan(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (clusterdir.Work, error) {
	if err := s.CheckUnedited(); err != nil {
		return clusterdir.Work{}, err
	}
	if _, err := s.Written.Select(r.Options.Replace...); err != nil {
		return clusterdir.Work{}, err
	}
	p := &planner{Provider: s, run: r, live: s.cluster(r), view: v, states: map[string]State{}}
	if err := p.look(ctx); err != nil {
		return clusterdir.Work{}, err
	}
	switch {
	case p.isRestore():
		p.planRestore()
	case p.isLost():
		p.block(ErrLost, "restore a backup with "+r.Dir.Command("up", "--restore", "ARCHIVE"))
	default:
		p.planInventory()
		p.planRemovals()
	}
	if len(p.missing) > 0 {
		p.work.Add = append(p.work.Add, p.createStep(p.missing...))
	}
	if len(p.awaited) > 0 {
		p.work.Add = append(p.work.Add, p.admitStep(p.awaited...))
	}
	p.planGone()
	return p.work, nil
}

// planGone comes last, because a machine that is gone or left out is the only obstacle that lets the replacement of another go on.
func (p *planner) planGone() {
	if p.work.Blocked == nil && len(p.run.Options.Replace) > 0 {
		p.work.Repair = p.work.Add
	}
	for _, m := range p.leftOut {
		p.work.Blocked = errors.Join(p.work.Blocked, p.view.LeftOut(p.run.Dir, m.Name))
	}
	for _, m := range p.gone {
		p.block(fmt.Errorf("the machine of %s is gone", m.Name), p.replaceHint(m))
	}
}

// ErrLost blocks the plan for a cluster whose hypervisor has none of its machines.
var ErrLost = errors.New("the cluster has existed, but all its machines are gone")

func (p *planner) look(ctx context.Context) error {
	last, err := p.run.Dir.Record()
	if err != nil {
		return err
	}
	p.existed = last.ClusterID != ""
	p.wanted, err = p.ForNewMachines(p.run)
	if err != nil {
		return err
	}
	p.known, err = p.records.read()
	if err != nil {
		return err
	}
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

func (p *planner) block(err error, hint string) {
	p.work.Blocked = errors.Join(p.work.Blocked, hints.With(err, hint))
}

func (p *planner) isRestore() bool { return p.run.Options.Restore != "" }

func (p *planner) isLost() bool {
	for _, state := range p.states {
		if state != Absent {
			return false
		}
	}
	return p.existed
}

func (p *planner) replaceHint(m inventory.Machine) string {
	return "to give it up and create a new machine, run " + p.upCommand("--replace-machine", m.Name)
}

// upCommand repeats --restore, without which a restore does not go on.
func (p *planner) upCommand(flags ...string) string {
	if p.isRestore() {
		flags = append(flags, "--restore", p.run.Options.Restore)
	}
	return p.run.Dir.Command("up", flags...)
}

func (p *planner) planInventory() {
	if len(p.run.Options.Replace) > 1 && p.existed {
		p.block(errors.New("--replace-machine names several machines"), "replace one at a time")
	}
	for _, m := range p.wanted.Machines {
		if p.isToBeReplaced(m) {
			p.planReplacement(m)
		} else {
			p.planMachine(m)
		}
	}
}

func (p *planner) planMachine(m inventory.Machine) {
	r := p.known[m.Address]
	n := nodeAt(p.view, m.Address)
	if r.hasStarted() && !n.Answers() && p.view.IsLeftOutAt(machines.Hosts(m)...) {
		p.leftOut = append(p.leftOut, m)
		return
	}
	p.revive(r)
	switch {
	case r.Label != "" && r.MAC != m.MAC:
		p.block(fmt.Errorf("%s was created with the MAC address %s", m.Name, r.MAC), "write that address again; "+p.replaceHint(m))
	case r.Predecessor != nil && p.isMember(r.Predecessor.NodeID):
		p.block(fmt.Errorf("the earlier machine of %s was given up, but it is a member of the cluster", m.Name),
			"to keep it, restore "+string(p.records)+" from version control")
	case !n.Answers() || r.isPredecessor(n):
		p.planSilent(m, n)
	case r.hasStarted():
	case n.Status.Certificate == nil:
		p.planNew(m, false)
	case r.Ticket != "": // A run was interrupted before it had ended the ticket.
		p.awaited = append(p.awaited, m)
	}
}

// planSilent never takes a machine that may have data for a missing one.
func (p *planner) planSilent(m inventory.Machine, n clusterdir.Node) {
	r := p.known[m.Address]
	state := p.states[m.Address]
	_, isListed := memberOf(p.view.Members(), m)
	wasMember := r.hasStarted() || isListed
	nobodyCanTell := p.existed && !p.view.Serves() && !p.isRestore()
	// This copy of the directory may have missed the machine's start.
	mayHaveBeenMember := nobodyCanTell && (r.Purpose == founds || len(p.known) == 0)
	switch {
	case wasMember && state == Absent:
		p.gone = append(p.gone, m)
	case wasMember, mayHaveBeenMember:
		p.warnOfSilence(m)
	case nodeclient.MayBeAlive(n.Err) && r.Predecessor == nil:
		p.block(fmt.Errorf("a node that this directory does not know answers at the address of %s: %w", m.Name, n.Err),
			"if its seed was written on another computer, get "+string(p.records)+" from there; otherwise correct the address")
	default:
		p.planNew(m, state == Absent || state == Unknown)
	}
}

func (p *planner) warnOfSilence(m inventory.Machine) {
	if p.states[m.Address] == Unknown {
		p.work.Warnings = append(p.work.Warnings, fmt.Sprintf("%s does not answer. Switch its machine on; %s.", m.Name, p.replaceHint(m)))
	}
}

// planNew is for a machine whose node has never had a certificate.
func (p *planner) planNew(m inventory.Machine, isMissing bool) {
	if p.hasOutdatedSeed(m) {
		p.block(fmt.Errorf("the seed of %s was written for a %s, which is no longer due", m.Name, p.known[m.Address].Purpose),
			p.replaceHint(m))
		return
	}
	if isMissing {
		p.missing = append(p.missing, m)
	}
	p.awaited = append(p.awaited, m)
}

func (p *planner) hasOutdatedSeed(m inventory.Machine) bool {
	r := p.known[m.Address]
	return r.Ticket != "" && r.Purpose != p.purposeOf(m)
}

func (p *planner) purposeOf(m inventory.Machine) purpose {
	switch {
	case p.isRestore():
		return restores
	case m.Config.Bootstrap != nil:
		return founds
	}
	return joins
}

func (p *planner) revive(r record) {
	if p.states[r.Address] != Off || p.view.IsLeftOutAt(r.Address) {
		return
	}
	p.work.Revive = append(p.work.Revive, clusterdir.Step{Title: "Switch " + r.Name + " on.", Check: p.hypervisor.Check,
		Do: func(ctx context.Context) error { return p.hypervisor.SwitchOn(ctx, p.run, r.Machine) }})
}

func (p *planner) isMember(nodeID string) bool {
	return slices.ContainsFunc(p.view.Members(), func(m operator.Member) bool { return m.NodeID == nodeID })
}

func (p *planner) note(r record) error {
	p.known[r.Address] = r
	return p.records.write(p.known)
}

// pending ends a run that has left tasks to a person.
func (p *planner) pending() error {
	last := clusterdir.Task{Text: "Then continue. To do that on another computer, commit the directory first.", Commands: []string{p.upCommand()}}
	return &clusterdir.Pending{Tasks: append(p.tasks, last)}
}

// nodeAt returns a node that does not answer if the view has none at the address.
func nodeAt(v clusterdir.View, address string) clusterdir.Node {
	for _, n := range v.Nodes {
		if n.Host() == address {
			return n
		}
	}
	return clusterdir.Node{}
}

func memberOf(members []operator.Member, m inventory.Machine) (operator.Member, bool) {
	for _, member := range members {
		if machines.Runs(member, m) {
			return member, true
		}
	}
	return operator.Member{}, false
}

func namesOf(list []inventory.Machine) string {
	var names []string
	for _, m := range list {
		names = append(names, m.Name)
	}
	return strings.Join(names, ", ")
}
