package baremetal

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
)

// Destroy implements [platform.Driver]. Only the installer can check a disk, so a member leaves in steps.
func (p *driver) Destroy(d platform.Destruction) clusterdir.Step {
	switch {
	case slices.Contains(p.exchanged, d.Name):
		return p.forgetHardwareStep(d)
	case d.Reason == platform.Restore:
		return p.abandonStep(d)
	case d.Reason == platform.Replace:
		title := fmt.Sprintf("Remove %s from the cluster, ERASE ITS DISK, and install it again.", d.Name)
		return p.eraseStep(title, rack.Erasure{Name: d.Name, Replace: true}, d.InSteps)
	}
	title := fmt.Sprintf("Remove %s from the cluster, ERASE ITS DISK, and switch it off.", d.Name)
	step := p.eraseStep(title, rack.Erasure{Name: d.Name}, d.InSteps, p.former...)
	step.Check = withHint(step.Check, "if the machine is gone for good, delete "+blockPath(p.run.Dir, d.Name))
	return step
}

// abandonStep erases a machine without asking its cluster.
func (p *driver) abandonStep(d platform.Destruction) clusterdir.Step {
	isIdle := p.checkStatus(d.Name, checkIdle)
	title := fmt.Sprintf("ERASE THE DISK of %s, which may hold newer data than the backup.", d.Name)
	step := p.eraseStep(title, rack.Erasure{Name: d.Name, Abandon: true}, alreadyReleased)
	step.Check = inSequence(isIdle, step.Check)
	step.Do = inSequence(d.Release, isIdle, step.Do)
	return step
}

// checkStatus returns a check that asks a machine's BMC and its node.
func (p *driver) checkStatus(name string, check func(rack.Status) error, former ...inventory.Machine) func(context.Context) error {
	return func(ctx context.Context) error {
		hardware, err := p.rack(false, former...)
		if err != nil {
			return err
		}
		all, err := hardware.Status(ctx, name)
		if err != nil {
			return err
		}
		return check(all[0])
	}
}

func (p *driver) forgetHardwareStep(d platform.Destruction) clusterdir.Step {
	forget := func(context.Context) error {
		hardware, err := p.rack(false)
		if err != nil {
			return err
		}
		return hardware.MarkLost(d.Name)
	}
	title := fmt.Sprintf("Give up the earlier hardware of %s, which must never be switched on in this network again.", d.Name)
	return clusterdir.Step{Title: title, Do: inSequence(d.Release, forget)}
}

func inSequence(parts ...func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, part := range parts {
			if err := part(ctx); err != nil {
				return err
			}
		}
		return nil
	}
}

// guarded is [platform.Destruction.InSteps] or [alreadyReleased].
type guarded func(context.Context, func(platform.Guard) error) error

// alreadyReleased is for a restore and a teardown, whose machines pass the guard before their erasure begins.
func alreadyReleased(_ context.Context, do func(platform.Guard) error) error { return do(nil) }

// eraseStep does what imagebuild rack erase or rack replace does.
func (p *driver) eraseStep(title string, e rack.Erasure, withGuard guarded, former ...inventory.Machine) clusterdir.Step {
	e.Confirm = func(description string) error {
		p.run.Say(description)
		return nil
	}
	check := func(ctx context.Context) error { return p.checkInstallation(ctx, []string{e.Name}, former...) }
	return clusterdir.Step{Title: title, NeedsImage: true, Check: check, Do: func(ctx context.Context) error {
		hardware, err := p.rack(true, former...)
		if err != nil {
			return err
		}
		err = withGuard(ctx, func(guard platform.Guard) error {
			hardware.Guard = guard
			return hardware.Erase(ctx, e)
		})
		if err != nil {
			return err
		}
		if e.Replace {
			return errors.Join(p.rememberBlocks(p.run.Dir, e.Name), p.RecordSeeds(hardware.Inventory, e.Name))
		}
		return forgetBlock(p.run.Dir, e.Name)
	}}
}

// checkIdle does not take silence for the loss of a machine, because only this computer may be cut off. A machine whose
// power is unknown is started by hand, or fails at its BMC.
func checkIdle(s rack.Status) error {
	hasData := !slices.Contains([]string{"", operator.ServerDown, operator.ServerUnknown, operator.ServerUninitialized}, s.Server)
	if runsUnknownSystem(s) || hasData {
		return hints.With(fmt.Errorf("%s is on, and may still run a member of the cluster", s.Name),
			"check that this computer reaches "+s.Address+"; if the machine's console shows that its data is lost, switch it off")
	}
	return nil
}

func runsUnknownSystem(s rack.Status) bool {
	isOn := s.Power != "off" && s.Power != ""
	return isOn && s.Server == ""
}

func withHint(check func(context.Context) error, hint string) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := check(ctx); err != nil {
			return hints.With(err, hint)
		}
		return nil
	}
}
