package baremetal

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
)

type provider struct{ *machines.Inventory }

// Open implements [clusterdir.Platform].
func (Platform) Open(dir clusterdir.Directory) (clusterdir.Provider, error) {
	image, err := bake.Expected(dir)
	if err != nil {
		return nil, err
	}
	s, err := machines.Open(dir, inventoryFile, image)
	return provider{s}, err
}

// driver implements [platform.Driver].
type driver struct {
	provider
	run    *clusterdir.Run
	view   clusterdir.View
	former []inventory.Machine
	// exchanged are the machines of a restore for which the inventory no longer names the hardware that was installed.
	exchanged []string
}

var _ platform.Provider = provider{}

// List implements [platform.Provider]. It asks only the BMCs of machines whose nodes do not answer.
func (s provider) List(ctx context.Context, r *clusterdir.Run, v clusterdir.View, _ clusterdir.Image) (platform.Listing, error) {
	if err := s.CheckRun(r); err != nil {
		return platform.Listing{}, err
	}
	wanted, err := s.ForNewMachines(r)
	if err != nil {
		return platform.Listing{}, err
	}
	p := &driver{provider: s, run: r, view: v}
	listing := platform.Listing{Driver: p, File: s.Written.Path, Warnings: s.Warnings(v), Records: []string{r.Dir.Path(stateDir)}}
	for _, m := range wanted.Machines {
		listed := platform.FromInventory(m, v)
		listed.MayHaveData = rack.HasSecrets(wanted, m.Name)
		listed.Problem = p.checkHardware(m)
		if listed.MayHaveData {
			listed.Problem = errors.Join(listed.Problem, s.CheckSeed(r, v, m))
		}
		listing.Machines = append(listing.Machines, listed)
	}
	if r.Options.Restore != "" {
		return p.listForRestore(ctx, listing)
	}
	if err := p.examine(ctx, listing.Machines, r.Options.Replace); err != nil {
		return platform.Listing{}, err
	}
	p.former, listing.Refusal = p.formerMachines()
	for _, m := range p.former {
		listed := platform.FromInventory(m, v)
		listed.Surplus = true
		listed.MayHaveData = true
		listing.Machines = append(listing.Machines, listed)
	}
	return listing, nil
}

// listForRestore asks only the BMC of the machine that a restore starts.
func (p *driver) listForRestore(ctx context.Context, listing platform.Listing) (platform.Listing, error) {
	hardware, err := p.rack(false)
	if err != nil {
		return listing, err
	}
	p.exchanged, err = hardware.Exchanged()
	if err != nil {
		return listing, err
	}
	unnamed, err := p.unnamedMachines()
	if err != nil {
		return listing, err
	}
	listing.HasRecords = len(unnamed) > 0
	for _, old := range unnamed {
		if !slices.ContainsFunc(p.Written.Machines, func(m inventory.Machine) bool { return m.MAC == old.MAC }) {
			p.exchanged = append(p.exchanged, old.Name)
			listing.Machines = append(listing.Machines, platform.Machine{Name: old.Name, Address: old.Address, Surplus: true, MayHaveData: true})
		}
	}
	all := listing.Machines
	for i, m := range all {
		if m.MayHaveData || rack.WasErased(p.Written, m.Name) {
			listing.HasRecords = true
		}
		if slices.Contains(p.exchanged, m.Name) {
			all[i].Power = platform.Absent
			all[i].Elsewhere = true
		}
	}
	all[0].ForRestore = !all[0].Elsewhere // The records do not say what a machine was installed for.
	return listing, p.examine(ctx, all[:1], p.exchanged)
}

// examine sets the power and the stage of the machines whose nodes have not started.
func (p *driver) examine(ctx context.Context, all []platform.Machine, except []string) error {
	unstarted := map[string]*platform.Machine{}
	for i, m := range all {
		if !p.hasStarted(m) && !slices.Contains(except, m.Name) {
			all[i].Stage = platform.Starting
			unstarted[m.Name] = &all[i]
		}
	}
	if len(unstarted) == 0 || !p.mayAskBMCs() {
		return nil
	}
	hardware, err := p.rack(false)
	if err != nil {
		return err
	}
	steps, err := hardware.PlanWithoutImage(ctx, rack.Selection{Names: slices.Sorted(maps.Keys(unstarted))})
	for _, step := range steps {
		p.setState(unstarted[step.Name], step)
	}
	return err
}

func (p *driver) setState(m *platform.Machine, step rack.Step) {
	advice := p.adviceIfDead(m.Name)
	switch step.Action {
	case rack.Blocked:
		m.Problem = errors.Join(m.Problem, hints.With(fmt.Errorf("%s: %s", m.Name, step.Detail), advice))
	case rack.PowerOn:
		m.Power = platform.Off
		m.Stage = platform.Started
	case rack.Install, rack.Resume:
		m.Power = platform.Absent
		m.Stage = platform.Missing
	default:
		m.Power = platform.On
		if advice != "" {
			m.Warning = "The rest waits for a silent node; " + advice
		}
	}
}

func (p *driver) mayAskBMCs() bool {
	_, role := p.run.Access.Person()
	return role == operator.Admin
}

// hasStarted reports whether a machine's node answers, and has had its first certificate.
func (p *driver) hasStarted(m platform.Machine) bool {
	n := p.view.NodeAt(m.Address)
	return n.Answers() && n.Status.Certificate != nil
}

// checkHardware finds a machine block that names new hardware while the node still runs on the old.
func (p *driver) checkHardware(m inventory.Machine) error {
	n := p.view.NodeAt(m.Address)
	runsElsewhere := n.Answers() && len(n.Status.MACs) > 0 && !slices.Contains(n.Status.MACs, m.MAC)
	if !runsElsewhere {
		return nil
	}
	return hints.With(fmt.Errorf("the node of %s runs on a machine without the MAC address %s", m.Name, m.MAC),
		"correct mac in "+inventoryFile+"; if the hardware is new, switch the old machine off, and run "+
			p.run.Dir.Command("up", "--replace-machine", m.Name))
}

// adviceIfDead is empty unless the cluster serves without a machine that was installed.
func (p *driver) adviceIfDead(name string) string {
	if !p.view.Serves() || !rack.HasSecrets(p.Written, name) {
		return ""
	}
	return "if " + name + " is broken for good, see imagebuild help replace-machine, and run " +
		p.run.UpCommand("--replace-machine", name)
}
