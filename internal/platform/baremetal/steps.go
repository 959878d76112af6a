package baremetal

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/base/progress"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
)

// rack returns the machines of the inventory, and former ones. Without installs, it cannot start an installer, whatever it
// finds when it looks again.
func (p *planner) rack(installs bool, former ...inventory.Machine) (*rack.Rack, error) {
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
	r := &rack.Rack{Inventory: &inv, Image: image, RootHash: p.run.Image.RootHash, Limits: rack.DefaultLimits(), HandsOver: true}
	r.Limits.Wait = p.run.Options.Timeout
	r.Use(p.view.Session)
	r.Say = p.reporter()
	return r, nil
}

// reporter prints what happens in the rack, and shows the last sentence about each machine while the step waits.
func (p *planner) reporter() func(name, sentence string) {
	var mu sync.Mutex
	last := map[string]string{}
	return func(name, sentence string) {
		sentence = p.inOwnTerms(sentence)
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
func (p *planner) upStep(format string, names []string, installs bool) clusterdir.Step {
	return clusterdir.Step{Title: fmt.Sprintf(format, strings.Join(names, ", ")), NeedsImage: installs, Do: func(ctx context.Context) error {
		hardware, err := p.rack(installs)
		if err != nil {
			return err
		}
		if err := p.rememberBlocks(names...); err != nil {
			return err
		}
		return p.reword(hardware.Up(ctx, rack.Selection{Names: names}))
	}}
}

func (p *planner) installStep(names []string) clusterdir.Step {
	step := p.upStep("Install the image on the empty disks of %s, and sign their first certificates.", names, true)
	step.Check = func(ctx context.Context) error { return p.checkInstallation(ctx, names) }
	return step
}

// eraseStep does what imagebuild rack erase or rack replace does.
func (p *planner) eraseStep(title string, e rack.Erasure, former ...inventory.Machine) clusterdir.Step {
	e.RisksBackup = p.run.Options.RisksBackup()
	e.Confirm = func(description string) error {
		p.run.Say(description)
		return nil
	}
	check := func(ctx context.Context) error { return p.checkInstallation(ctx, []string{e.Name}, former...) }
	return clusterdir.Step{Title: title, NeedsImage: true, Replaces: e.Replace, Check: check, Do: func(ctx context.Context) error {
		hardware, err := p.rack(true, former...)
		if err != nil {
			return err
		}
		if !e.Abandon {
			login, err := p.run.Login(ctx, clusterdir.RolloutLogin)
			// A machine that has never joined needs no login, as after a first start that has failed.
			hardware.Cluster = func() (quorum.API, error) { return nil, err }
			if err == nil {
				defer login.Close()
				hardware.Cluster = func() (quorum.API, error) { return login.Client, nil }
			}
		}
		if err := hardware.Erase(ctx, e); err != nil {
			return p.reword(err)
		}
		if e.Replace {
			return p.rememberBlocks(e.Name)
		}
		return p.forgetBlock(e.Name)
	}}
}

func (p *planner) reword(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(p.inOwnTerms(err.Error()))
}
