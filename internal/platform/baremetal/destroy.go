package baremetal

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
)

// Destroy implements [platform.Driver]. Only the installer can check a disk, so package rack stops a member first, and
// removes it later.
func (p *driver) Destroy(d platform.Destruction) clusterdir.Step {
	switch {
	case slices.Contains(p.exchanged, d.Name):
		return p.forgetHardwareStep(d)
	case d.Reason == platform.Restore:
		return p.abandonStep(d)
	case d.Reason == platform.Replace:
		title := fmt.Sprintf("Remove %s from the cluster, ERASE ITS DISK, and install it again.", d.Name)
		return p.eraseStep(title, rack.Erasure{Name: d.Name, Replace: true, Keep: d.Keep})
	}
	title := fmt.Sprintf("Remove %s from the cluster, ERASE ITS DISK, and switch it off.", d.Name)
	step := p.eraseStep(title, rack.Erasure{Name: d.Name, Keep: d.Keep}, p.former...)
	step.Check = withHint(step.Check, "if the machine is gone for good, delete "+p.blockPath(d.Name))
	return step
}

// abandonStep erases a machine without asking its cluster.
func (p *driver) abandonStep(d platform.Destruction) clusterdir.Step {
	isIdle := p.checkStatus(d.Name, checkIdle)
	title := fmt.Sprintf("ERASE THE DISK of %s, which may hold newer data than the archive.", d.Name)
	step := p.eraseStep(title, rack.Erasure{Name: d.Name, Abandon: true})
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

// eraseStep does what imagebuild rack erase or rack replace does.
func (p *driver) eraseStep(title string, e rack.Erasure, former ...inventory.Machine) clusterdir.Step {
	e.RisksBackup = p.run.Options.RisksBackup()
	e.Announced = true
	if !e.Abandon { // Package reconcile saves the audit log of a machine whose cluster is not asked.
		e.Audit = backups.AuditSaver(p.run)
	}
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
		if !e.Abandon {
			api, logout, err := p.run.LoginForRemoval(ctx)
			// A machine that has never joined needs no login, as after a first start that has failed.
			hardware.Cluster = func() (quorum.API, error) { return api, err }
			if err == nil {
				defer logout()
			}
		}
		if err := hardware.Erase(ctx, e); err != nil {
			return err
		}
		if e.Replace {
			return errors.Join(p.rememberBlocks(e.Name), p.RecordSeeds(hardware.Inventory, e.Name))
		}
		return p.forgetBlock(e.Name)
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
