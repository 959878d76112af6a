package baremetal

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
)

// planRestore starts the first machine. No other machine may keep its disk, because the old members would form a second
// cluster with the same id as soon as they were switched on.
func (p *planner) planRestore(ctx context.Context) error {
	hardware, err := p.rack(false)
	if err != nil {
		return err
	}
	same, exchanged, err := hardware.Installed()
	if err != nil {
		return err
	}
	first := p.Written.Machines[0].Name
	firstIsEmptied := slices.Contains(exchanged, first)
	for _, name := range same {
		toErase := slices.Contains(p.run.Options.Replace, name)
		switch {
		case name == first && (!toErase || p.awaitsArchive(hardware.Inventory.Machines[0])): // An interrupted restore may have installed it.
		case name == first && backups.Restoring(p.run.Dir):
			p.work.Warnings = append(p.work.Warnings, fmt.Sprintf("%s is not erased again, because a restore has begun on it. "+
				"To give that restore up, delete %s.", name, p.run.Dir.Path(backups.ProgressFile)))
		case toErase:
			p.work.Add = append(p.work.Add, p.abandonStep(hardware, name))
			firstIsEmptied = firstIsEmptied || name == first
		default:
			p.block(hints.With(fmt.Errorf("%s is still the machine that was installed, and may hold newer data than the archive", name),
				"bring it back with "+p.run.Dir.Command("up")+"; if its data is lost, add --replace-machine "+name+" to erase it"))
		}
	}
	if len(exchanged) > 0 {
		p.work.Add = append(p.work.Add, giveUpStep(hardware, exchanged))
	}
	switch {
	case firstIsEmptied:
		p.work.Add = append(p.work.Add, p.installStep([]string{first}))
	case !p.hasStarted(first):
		return p.planMissing(ctx, []string{first})
	}
	return nil
}

// abandonStep erases a machine without asking its cluster.
func (p *planner) abandonStep(hardware *rack.Rack, name string) clusterdir.Step {
	ifIdle := func(next func(context.Context) error) func(context.Context) error {
		return func(ctx context.Context) error {
			all, err := hardware.Status(ctx, name)
			if err != nil {
				return err
			}
			if err := checkIdle(all[0]); err != nil {
				return err
			}
			return next(ctx)
		}
	}
	title := fmt.Sprintf("ERASE THE DISK of %s, which may hold newer data than the archive.", name)
	step := p.eraseStep(title, rack.Erasure{Name: name, Abandon: true})
	step.Check = ifIdle(step.Check)
	step.Do = ifIdle(step.Do)
	return step
}

// checkIdle does not take silence for the loss of a machine, because only this computer may be cut off. A machine whose
// power is unknown is started by hand, or fails at its BMC.
func checkIdle(s rack.Status) error {
	mayServe := s.Power != "off" && s.Power != "" && s.Server == ""
	hasData := !slices.Contains([]string{"", operator.ServerDown, operator.ServerUnknown, operator.ServerUninitialized}, s.Server)
	if mayServe || hasData {
		return hints.With(fmt.Errorf("%s is on, and may still run a member of the cluster", s.Name),
			"check that this computer reaches "+s.Address+"; if the machine's console shows that its data is lost, switch it off")
	}
	return nil
}

// awaitsArchive reports whether a machine runs an empty server with the node.hcl of a restore.
func (p *planner) awaitsArchive(m inventory.Machine) bool {
	return slices.ContainsFunc(p.view.Nodes, func(n clusterdir.Node) bool {
		return n.Name == m.Name && n.Is(operator.ServerUninitialized) && n.Status.ConfigDigest == node.Digest(m.NodeHCL)
	})
}

func giveUpStep(hardware *rack.Rack, names []string) clusterdir.Step {
	title := fmt.Sprintf("Give up the earlier hardware of %s, which must never be switched on in this network again.", strings.Join(names, ", "))
	return clusterdir.Step{Title: title, Do: func(context.Context) error {
		for _, name := range names {
			if err := hardware.MarkLost(name); err != nil {
				return err
			}
		}
		return nil
	}}
}
