package baremetal

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/base/progress"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
)

// rack returns the machines of the inventory, and former ones. Without installs, it cannot start an installer, whatever it
// finds when it looks again.
func (p *driver) rack(installs bool, former ...inventory.Machine) (*rack.Rack, error) {
	current, err := p.ForNewMachines(p.run)
	if err != nil {
		return nil, err
	}
	inv := *current
	inv.Machines = slices.Concat(inv.Machines, former)
	if !installs {
		inv.SeedKey = ""
	}
	image, err := bake.Expected(p.run.Dir)
	if err != nil {
		return nil, err
	}
	r := &rack.Rack{Inventory: &inv, Image: image, RootHash: p.run.Image.RootHash, Limits: rack.DefaultLimits(), HandsOver: true, Dir: p.run.Dir}
	r.Bundle = p.bundle
	r.Limits.Wait = p.run.Options.Timeout
	r.Use(p.view.Session)
	r.Say = p.reporter()
	return r, nil
}

// reporter prints what happens in the rack, and shows the last sentence about each machine while the step waits.
func (p *driver) reporter() func(name, sentence string) {
	var mu sync.Mutex
	last := map[string]string{}
	return func(name, sentence string) {
		if name == "" {
			p.run.Say(sentence)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		last[name] = name + ": " + sentence
		p.run.Say(last[name])
		var states []progress.State
		for _, detail := range slices.Sorted(maps.Values(last)) {
			states = append(states, progress.State{Detail: detail})
		}
		p.run.Progress.Show(states...)
	}
}

// upStep does what imagebuild rack up does.
func (p *driver) upStep(format string, names []string, installs bool) clusterdir.Step {
	return clusterdir.Step{Title: fmt.Sprintf(format, strings.Join(names, ", ")), NeedsImage: installs, Do: func(ctx context.Context) error {
		hardware, err := p.rack(installs)
		if err != nil {
			return err
		}
		if err := p.rememberBlocks(p.run.Dir, names...); err != nil {
			return err
		}
		if installs {
			if err := p.RecordSeeds(hardware.Inventory, names...); err != nil {
				return err
			}
		}
		return hardware.Up(ctx, rack.Selection{Names: names})
	}}
}

// PowerOn implements [platform.Driver].
func (p *driver) PowerOn(off []platform.Machine) []clusterdir.Step {
	return []clusterdir.Step{p.upStep("Switch %s on.", platform.Names(off), false)}
}

// Create implements [platform.Driver]. It leaves successors out, because the erasure installs them.
func (p *driver) Create(all []platform.Machine) []clusterdir.Step {
	var empty, starting []string
	for _, m := range all {
		switch {
		case m.Stage == platform.Missing:
			empty = append(empty, m.Name)
		case m.Stage == platform.Starting && !p.hasStarted(m):
			starting = append(starting, m.Name)
		}
	}
	var steps []clusterdir.Step
	if len(empty) > 0 {
		install := p.upStep("Install the image on the empty disks of %s, and sign their first certificates.", empty, true)
		install.Check = func(ctx context.Context) error { return p.checkInstallation(ctx, empty) }
		steps = append(steps, install)
	}
	switch {
	case len(starting) == 0:
		return steps
	case p.mayAskBMCs():
		return append(steps, p.upStep("Wait for the nodes of %s, whose machines are on.", starting, false))
	}
	return append(steps, p.upStep("Start the nodes of %s, which do not answer.", starting, false))
}
