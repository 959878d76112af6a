package baremetal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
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

// planner makes the steps of one round.
type planner struct {
	provider
	run  *clusterdir.Run
	view clusterdir.View
	work clusterdir.Work
}

// Plan implements [clusterdir.Provider]. It asks only the BMCs of machines whose nodes do not answer.
func (s provider) Plan(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (clusterdir.Work, error) {
	if err := s.CheckUnedited(); err != nil {
		return clusterdir.Work{}, err
	}
	if _, err := s.Written.Select(r.Options.Replace...); err != nil {
		return clusterdir.Work{}, err
	}
	p := &planner{provider: s, run: r, view: v}
	if !v.Serves() {
		p.work.Warnings = s.Warnings()
	}
	if r.Options.Restore != "" {
		err := p.planRestore(ctx)
		return p.work, err
	}
	p.planReplacements()
	if err := p.planMissing(ctx, p.missing()); err != nil {
		return clusterdir.Work{}, err
	}
	p.checkHardware()
	p.planRemovals()
	return p.work, nil
}

func (p *planner) block(err error) { p.work.Blocked = errors.Join(p.work.Blocked, err) }

// hasStarted reports whether a machine's node answers, and has had its first certificate.
func (p *planner) hasStarted(name string) bool {
	return slices.ContainsFunc(p.view.Nodes, func(n clusterdir.Node) bool {
		return n.Name == name && n.Answers() && n.Status.Certificate != nil
	})
}

func (p *planner) missing() []string {
	var names []string
	for _, m := range p.Written.Machines {
		if !p.hasStarted(m.Name) && !slices.Contains(p.run.Options.Replace, m.Name) {
			names = append(names, m.Name)
		}
	}
	return names
}

func (p *planner) planMissing(ctx context.Context, names []string) error {
	if len(names) == 0 {
		return nil
	}
	if _, role := p.run.Access.Person(); role != operator.Admin { // Only an admin can ask the BMCs.
		p.work.Add = append(p.work.Add, p.upStep("Start the nodes of %s, which do not answer.", names, false))
		return nil
	}
	hardware, err := p.rack(false)
	if err != nil {
		return err
	}
	steps, err := hardware.PlanWithoutImage(ctx, rack.Selection{Names: names})
	if err != nil {
		return err
	}
	var off, empty, starting []string
	for _, s := range steps {
		switch s.Action {
		case rack.Blocked:
			p.block(hints.With(fmt.Errorf("%s: %s", s.Name, p.inOwnTerms(s.Detail)), p.adviceIfDead(s.Name)))
		case rack.PowerOn:
			if p.isLeftOut(s.Name) {
				p.block(hints.With(p.view.LeftOut(p.run.Dir, s.Name), "if it has never joined, switch it on yourself instead"))
				continue
			}
			off = append(off, s.Name)
		case rack.Install, rack.Resume:
			empty = append(empty, s.Name)
		default:
			starting = append(starting, s.Name)
			if advice := p.adviceIfDead(s.Name); advice != "" {
				p.work.Warnings = append(p.work.Warnings, "The rest waits for a silent node; "+advice)
			}
		}
	}
	if len(off) > 0 {
		p.work.Revive = append(p.work.Revive, p.upStep("Switch %s on.", off, false))
	}
	if len(empty) > 0 {
		p.work.Add = append(p.work.Add, p.installStep(empty))
	}
	if len(starting) > 0 {
		p.work.Add = append(p.work.Add, p.upStep("Wait for the nodes of %s, whose machines are on.", starting, false))
	}
	return p.checkNotLost(len(off) + len(starting))
}

// isLeftOut reports whether a recovery has left a machine out, or a leader does not list it.
func (p *planner) isLeftOut(name string) bool {
	named, _ := p.Written.Select(name) // The name comes from there.
	isListed := slices.ContainsFunc(p.view.Members(), func(member operator.Member) bool { return machines.Runs(member, *named[0]) })
	isUnlisted := p.view.Members() != nil && !isListed
	return isUnlisted || p.view.IsLeftOutAt(machines.Hosts(*named[0])...)
}

// adviceIfDead is empty unless the cluster serves without a machine that was installed.
func (p *planner) adviceIfDead(name string) string {
	if !p.view.Serves() || !rack.HasSecrets(p.Written, name) {
		return ""
	}
	return "if " + name + " is broken for good, see docs/start/keep.md#replace-a-machine"
}

// checkHardware finds a machine block that names new hardware while the node still runs on the old.
func (p *planner) checkHardware() {
	for _, m := range p.Written.Machines {
		runsElsewhere := func(n clusterdir.Node) bool {
			return n.Name == m.Name && n.Answers() && len(n.Status.MACs) > 0 && !slices.Contains(n.Status.MACs, m.MAC)
		}
		if slices.ContainsFunc(p.view.Nodes, runsElsewhere) && !slices.Contains(p.run.Options.Replace, m.Name) {
			p.block(hints.With(fmt.Errorf("the node of %s runs on a machine without the MAC address %s", m.Name, m.MAC),
				"correct mac in "+inventoryFile+"; if the hardware is new, switch the old machine off, and run "+
					p.run.Dir.Command("up", "--replace-machine", m.Name)))
		}
	}
}

// checkNotLost refuses to fill new machines while the cluster is away, because they would have nothing to join.
func (p *planner) checkNotLost(returning int) error {
	record, err := p.run.Dir.Record()
	nothingIsLeft := returning == 0 && !slices.ContainsFunc(p.view.Nodes, clusterdir.Node.Answers)
	if record.ClusterID != "" && nothingIsLeft && p.run.Options.Restore == "" {
		p.block(hints.With(errors.New("the cluster has existed, but no node answers, and no machine is known that could bring it back"),
			"if its machines still exist, correct "+inventoryFile+" or switch them on; if they are lost, run "+
				p.run.Dir.Command("up", "--restore", "ARCHIVE")))
	}
	return err
}

// inOwnTerms rewrites the hints of package rack that name what up does not have.
func (p *planner) inOwnTerms(text string) string {
	return strings.NewReplacer(
		"imagebuild rack replace", p.run.Dir.Command("up", "--replace-machine"),
		"--abandon erases", "imagebuild rack erase --abandon erases",
		"check VAULT_ADDR, VAULT_CACERT and VAULT_TOKEN; ", "",
		", or pass --restart to cut its power", "",
	).Replace(text)
}

func (p *planner) planReplacements() {
	names := p.run.Options.Replace
	if len(names) > 1 {
		p.block(hints.With(errors.New("--replace-machine names several machines"), "replace one at a time"))
	}
	if len(names) == 1 {
		title := fmt.Sprintf("Remove %s from the cluster, ERASE ITS DISK with its audit log, and install it again.", names[0])
		p.work.Repair = []clusterdir.Step{p.eraseStep(title, rack.Erasure{Name: names[0], Replace: true, Keep: p.Cluster().Size - 1})}
		p.work.Add = append(p.work.Add, p.work.Repair...)
	}
}
