package scalinggroup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/platform"
)

// driver implements [platform.Driver]. Its state and its view are those of the time of the plan.
type driver struct {
	*Provider
	run       *clusterdir.Run
	terraform *terraform
	view      clusterdir.View
	seen      accountState
	wanted    target
	// imageIsGone means that somebody has deleted the published image, so that no machine can start.
	imageIsGone bool
}

var _ platform.Provider = (*Provider)(nil)

// List implements [platform.Provider].
func (s *Provider) List(ctx context.Context, r *clusterdir.Run, v clusterdir.View, image clusterdir.Image) (platform.Listing, error) {
	seen, err := s.recentState(ctx, r)
	if err != nil {
		return platform.Listing{}, err
	}
	p := s.newDriver(r, v, seen)
	p.wanted, err = p.target(seen.record, v, image)
	if err != nil {
		return platform.Listing{}, err
	}
	p.imageIsGone = s.lacksImage(ctx, seen)
	listing := platform.Listing{Machines: p.listMachines(), Driver: p, Group: p.group(), File: s.dir.Path(RootFile),
		HasRecords: seen.hasApplied(), Records: []string{s.dir.Path(RecordObject)},
		HadCluster: !p.wanted.Bootstrap, TornDown: seen.TornDown, Refusal: p.obstacle(), Warnings: p.warnings()}
	if p.wanted.Bootstrap {
		listing.Finish = []clusterdir.Step{{Title: "Turn the bootstrap off, so that no machine can start a second cluster.", Do: p.apply}}
	}
	return listing, nil
}

func (s *Provider) newDriver(r *clusterdir.Run, v clusterdir.View, seen accountState) *driver {
	p := &driver{Provider: s, run: r, view: v, seen: seen}
	p.terraform = &terraform{run: r, module: s.cloud.Name()}
	return p
}

// listMachines has a nameless entry for each machine that the group lacks. The dismissed ones come last, because a restore
// starts the first.
func (p *driver) listMachines() []platform.Machine {
	var all, dismissed []platform.Machine
	for _, m := range p.seen.machines {
		if m.Dismissed {
			dismissed = append(dismissed, p.describe(m))
		} else {
			all = append(all, p.describe(m))
		}
	}
	for len(all) < p.wanted.Size {
		all = append(all, platform.Machine{Power: platform.Absent, Stage: platform.Missing})
	}
	return append(all, dismissed...)
}

func (p *driver) describe(m Machine) platform.Machine {
	listed := platform.Machine{Name: m.Name, Address: m.Address, Zone: m.Zone, HasNodeID: m.runs, Power: platform.On, MayHaveData: true}
	if m.Stopped {
		listed.Power = platform.Off
	}
	listed.IsCurrent = p.isCurrent(p.view.NodeAt(m.Address))
	if m.Dismissed {
		listed.Dismissed = true
		return listed
	}
	listed.ForRestore = p.seen.Applied.Restore && p.seen.size() == 1
	if p.wanted.Bootstrap && p.allAreSilent() {
		listed.Stage = platform.Starting
	}
	return listed
}

// runs reports whether a node id belongs to this machine. The address does not tell, because clouds reuse it.
func (m Machine) runs(nodeID string) bool {
	return m.ID != "" && strings.HasPrefix(strings.ToLower(nodeID), strings.ToLower(m.ID)+"-")
}

func (p *driver) isCurrent(n clusterdir.Node) bool {
	return n.Answers() && n.Status.Image.RootHash == p.wanted.RootHash && n.Status.ConfigDigest == node.Digest(p.seen.configFor(n))
}

// target returns what is to be applied. Any sign of a cluster turns the bootstrap off for good.
func (p *driver) target(n record, v clusterdir.View, image clusterdir.Image) (target, error) {
	record, err := p.dir.Record()
	if err != nil {
		return target{}, err
	}
	inputs, err := p.inputs(p.root)
	t := target{
		Inputs: inputs, Name: p.cluster.Name, Hostname: p.cluster.Hostname,
		RootHash: image.RootHash, Size: p.cluster.Size, Restore: p.run.Options.Restore != "",
	}
	wasTurnedOff := n.hasApplied() && !n.Applied.Bootstrap
	exists := record.ClusterID != "" || wasTurnedOff || hasBootstrapped(v)
	t.Bootstrap = !exists && !t.Restore
	if t.Bootstrap {
		first, _ := p.firstShares(n, true) // Facts and the apply report the error.
		t.Holders = digestOfShares(first)
	}
	if t.Restore {
		t.Size = 1
	}
	return t, err
}

// hasBootstrapped implies that the shares are in their sinks, because the nodes' login is set up after their delivery.
func hasBootstrapped(v clusterdir.View) bool {
	return slices.ContainsFunc(v.Nodes, clusterdir.Node.IsVerified) && !slices.ContainsFunc(v.Nodes, clusterdir.Node.Bootstraps)
}

// obstacle returns why nothing must be changed, or nil.
func (p *driver) obstacle() error {
	switch {
	case p.seen.offline != nil && (p.wanted.Restore || p.checkNamesToReplace() != nil):
		return p.seen.offline // Only the cloud can tell which machines exist.
	case p.seen.offline != nil:
		return nil // The check of the first step reports it.
	case !p.seen.hasApplied() && p.allAreSilent():
		return p.foreignGroupError()
	case p.checkNotRenamed() != nil:
		return p.checkNotRenamed()
	case p.wanted.Restore:
		return p.restoreObstacle()
	case p.seen.Applied.Restore && !p.view.Serves():
		return hints.With(errors.New("a restore has not finished"), "run the command again with --restore")
	}
	return p.checkNamesToReplace()
}

func (p *driver) foreignGroupError() error {
	return hints.With(fmt.Errorf("the account has a group %s that this directory has not created", p.cluster.Name),
		"use that cluster's directory, or give this cluster another name")
}

func (p *driver) checkNotRenamed() error {
	applied := p.seen.Applied
	isRenamed := applied.Name != p.cluster.Name || applied.Hostname != p.cluster.Hostname
	if !p.seen.hasApplied() || !isRenamed {
		return nil
	}
	return hints.With(fmt.Errorf("the cluster was created as %s with the hostname %s", applied.Name, applied.Hostname),
		"restore both names in "+p.dir.Path(RootFile))
}

func (p *driver) restoreObstacle() error {
	if !p.seen.hasApplied() && !p.root.Has("existing_key") {
		return hints.With(errors.New("a new key could not unseal the backup"),
			"set existing_key in "+p.dir.Path(RootFile)+" to the key of the backup's cluster")
	}
	return nil // A repeated command names machines that are gone, so unknown names are no mistake here.
}

func (p *driver) checkNamesToReplace() error {
	for _, name := range p.run.Options.Replace {
		if !slices.ContainsFunc(p.seen.machines, func(m Machine) bool { return m.Name == name }) {
			return hints.With(fmt.Errorf("--replace-machine: the group has no machine %q, but: %s", name, cmp.Or(list(p.seen.machines), "none")),
				"if an earlier run has destroyed it, leave the flag out")
		}
	}
	return nil
}

func (p *driver) group() *platform.Group {
	g := &platform.Group{Zones: p.account.Zones(), WasRebalanced: p.seen.Spread == p.wanted, FromRecord: p.seen.offline != nil,
		ConfigMayChange: p.configMayChange(), Rollout: p.rollout, Check: p.check}
	g.CopyRecord = func() error { return p.copyRecord(p.seen.record) }
	if p.lacksStore() {
		g.Prepare = append(g.Prepare, clusterdir.Step{Title: "Create the store for Terraform's state.", Do: p.createStore})
	}
	if p.certificateIsDue(p.seen.record) {
		step := clusterdir.Step{Title: "Put a certificate for new machines into the cloud's secret store.", Do: p.storeCertificate}
		if mayBeWaitedFor := p.seen.Certificate != "" && !p.wanted.Bootstrap; mayBeWaitedFor {
			step.Check = func(context.Context) error { return p.seen.offline }
			g.Renew = append(g.Renew, step)
		} else {
			g.Prepare = append(g.Prepare, step)
		}
	}
	if p.publishes() {
		g.Prepare = append(g.Prepare, clusterdir.Step{Title: "Publish the image in the account.", NeedsImage: true, Do: p.publish})
	}
	if !p.seen.matches(p.wanted) || p.imageIsGone {
		g.Apply = append(g.Apply, p.applyStep())
	}
	return g
}

func (p *driver) lacksStore() bool { return p.seen.Schema == "" }

func (p *driver) configMayChange() bool {
	return !p.wanted.Restore && p.seen.Applied.Inputs != p.wanted.Inputs
}

func (p *driver) publishes() bool {
	return p.wanted.RootHash == "" || p.wanted.RootHash != p.seen.RootHash || p.imageIsGone
}

func (p *driver) grows() bool { return p.seen.size() < p.wanted.Size }

func (s accountState) matches(t target) bool {
	return s.Applied == t && !s.Unfinished && s.size() >= t.Size
}

func (p *driver) applyStep() clusterdir.Step {
	title := "Apply " + RootFile + " with Terraform"
	switch {
	case p.wanted.Restore:
		title += ", which starts one machine for the restore and locks the clients out"
	case !p.seen.hasApplied():
		title += fmt.Sprintf(", which creates %d machines, a load balancer, a key and a bucket at your cost", p.wanted.Size)
	case p.grows():
		title += fmt.Sprintf(", which grows the group from %d to %d machines", p.seen.size(), p.wanted.Size)
	case p.seen.Applied.Bootstrap && !p.wanted.Bootstrap:
		title += ", which turns the bootstrap off"
	}
	return clusterdir.Step{Title: title + ".", Do: p.apply}
}

func (p *driver) createStore(ctx context.Context) error {
	if err := p.account.CreateStore(ctx); err != nil {
		return err
	}
	return p.updateRecord(ctx, func(*record) {})
}

func (p *driver) warnings() []string {
	var warnings []string
	if p.seen.offline != nil {
		warnings = append(warnings, "The plan relies on "+RecordObject+" and "+clusterdir.RecordFile+", because up cannot "+hints.Line(p.seen.offline))
	}
	anyIsStopped := slices.ContainsFunc(p.seen.machines, func(m Machine) bool { return m.Stopped })
	if p.allAreSilent() && !anyIsStopped {
		warnings = append(warnings, "No node answers. Unless they are starting or down, "+reachHint+".")
	}
	return warnings
}

func list(machines []Machine) string {
	var names []string
	for _, m := range machines {
		names = append(names, m.Name)
	}
	return strings.Join(names, ", ")
}
