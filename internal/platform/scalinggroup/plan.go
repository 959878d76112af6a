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
)

// planner is one plan with its steps. Its survey and its view are those of the time of the plan.
type planner struct {
	*Provider
	run       *clusterdir.Run
	terraform *terraform
	view      clusterdir.View
	seen      accountState
	wanted    target
}

// Plan implements [clusterdir.Provider].
func (s *Provider) Plan(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (clusterdir.Work, error) {
	seen, err := s.recentState(ctx, r)
	if err != nil {
		return clusterdir.Work{}, err
	}
	_ = s.copyRecord(seen.record) // Another computer may have made them. A read-only directory does without.
	p := &planner{Provider: s, run: r, terraform: &terraform{run: r, module: s.cloud.Name()}, view: v, seen: seen}
	p.wanted, err = p.target(seen.record, v)
	if err != nil {
		return clusterdir.Work{}, err
	}
	work := clusterdir.Work{Rollout: p.rollout, Blocked: p.obstacle(), Warnings: p.warnings()}
	if work.Blocked != nil {
		return work, nil
	}
	p.planSurroundings(&work)
	p.planMachines(&work)
	p.attachCheck(&work)
	return work, nil
}

// target returns what is to be applied. Any sign of a cluster turns the bootstrap off for good.
func (p *planner) target(n record, v clusterdir.View) (target, error) {
	record, err := p.dir.Record()
	t := target{
		Inputs: p.root.inputs(p.cloud.Name()), Name: p.cluster.Name, Hostname: p.cluster.Hostname,
		RootHash: p.run.Image.RootHash, Size: p.cluster.Size, Restore: p.run.Options.Restore != "",
	}
	wasTurnedOff := n.hasApplied() && !n.Applied.Bootstrap
	exists := record.ClusterID != "" || wasTurnedOff || hasBootstrapped(v)
	t.Bootstrap = !exists && !t.Restore
	if t.Restore {
		t.Size = 1
	}
	return t, err
}

// hasBootstrapped implies that the shares are in their sinks, because the nodes' login is set up after their delivery.
func hasBootstrapped(v clusterdir.View) bool {
	return slices.ContainsFunc(v.Nodes, isVerified) && !slices.ContainsFunc(v.Nodes, clusterdir.Node.Bootstraps)
}

func isVerified(n clusterdir.Node) bool { return n.Answers() && n.NotReadyReason() == "" }

// obstacle returns why nothing must be changed, or nil.
func (p *planner) obstacle() error {
	applied := p.seen.Applied
	isRenamed := applied.Name != p.cluster.Name || applied.Hostname != p.cluster.Hostname
	switch {
	case p.seen.offline != nil && p.checkWishedNames() != nil:
		return p.seen.offline // Only the cloud can tell whether the machine exists.
	case p.seen.offline != nil:
		return nil // The check of the first step reports it.
	case !p.seen.hasApplied() && p.allAreSilent():
		return hints.With(fmt.Errorf("the account has a group %s that this directory has not created", p.cluster.Name),
			"use that cluster's directory, or give this cluster another name")
	case p.seen.hasApplied() && isRenamed:
		return hints.With(fmt.Errorf("the cluster was created as %s with the hostname %s", applied.Name, applied.Hostname),
			"restore both names in "+p.dir.Path(RootFile))
	case p.wanted.Restore:
		return p.restoreObstacle()
	case applied.Restore && !p.view.Serves():
		return hints.With(errors.New("a restore has not finished"), "run the command again with --restore")
	}
	return cmp.Or(p.checkWishedNames(), p.departureObstacle())
}

func (p *planner) restoreObstacle() error {
	if !p.seen.hasApplied() && !p.root.Has("existing_key") {
		return hints.With(errors.New("a new key could not unseal the backup"),
			"set existing_key in "+p.dir.Path(RootFile)+" to the key of the backup's cluster")
	}
	// A repeated command names machines that are gone, so unknown names are no mistake here.
	continues := p.seen.Applied.Restore && len(p.seen.machines) == 1
	if continues || len(p.wished()) == len(p.seen.machines) {
		return nil
	}
	flags := []string{"--restore", p.run.Options.Restore}
	for _, m := range p.seen.machines {
		flags = append(flags, "--replace-machine", m.Name)
	}
	return hints.With(fmt.Errorf("a restore needs an empty group, and %s may have newer data than the backup", list(p.seen.machines)),
		"to destroy the machines, run: "+p.dir.Command("up", flags...))
}

func (p *planner) checkWishedNames() error {
	for _, name := range p.run.Options.Replace {
		if !slices.ContainsFunc(p.seen.machines, func(m Machine) bool { return m.Name == name }) {
			return hints.With(fmt.Errorf("--replace-machine: the group has no machine %q, but: %s", name, cmp.Or(list(p.seen.machines), "none")),
				"if an earlier run has destroyed it, leave the flag out")
		}
	}
	return nil
}

// planSurroundings adds what must exist before an apply.
func (p *planner) planSurroundings(work *clusterdir.Work) {
	if p.seen.Schema == "" {
		work.Prepare = append(work.Prepare, clusterdir.Step{Title: "Create the store for Terraform's state.", Do: p.createStore})
	}
	if p.certificateIsDue(p.seen.record) {
		step := clusterdir.Step{Title: "Put a certificate for new machines into the cloud's secret store.", Do: p.storeCertificate}
		if mayBeWaitedFor := p.seen.Certificate != "" && !p.wanted.Bootstrap; mayBeWaitedFor {
			work.Revive = append(work.Revive, step)
		} else {
			work.Prepare = append(work.Prepare, step)
		}
	}
	if p.publishes() {
		work.Prepare = append(work.Prepare, clusterdir.Step{Title: "Publish the image in the account.", NeedsImage: true, Do: p.publish})
	}
}

func (p *planner) publishes() bool {
	return p.wanted.RootHash == "" || p.wanted.RootHash != p.seen.RootHash
}

func (p *planner) grows() bool { return len(p.seen.machines) < p.wanted.Size }

func (s accountState) matches(t target) bool {
	return s.Applied == t && !s.Unfinished && len(s.machines) >= t.Size
}

// planMachines removes machines before the apply, because a group that Terraform shrinks destroys machines of its own choice.
func (p *planner) planMachines(work *clusterdir.Work) {
	start := clusterdir.Step{Title: "Wait until the machines have started, and this computer reaches them.", Do: p.awaitMachines}
	if p.wanted.Restore {
		work.Add = append(p.removals(p.wished()), p.applyStep(), start)
		return
	}
	work.ConfigMayChange = p.seen.Applied.Inputs != p.wanted.Inputs
	work.Prepare = append(work.Prepare, p.orphanSteps()...)
	var apply []clusterdir.Step
	if !p.seen.matches(p.wanted) {
		apply = append(apply, p.applyStep())
	}
	surplus, replaced := p.leavers()
	replace := p.replacements(replaced)
	if len(surplus) > 0 {
		work.Remove = slices.Concat(p.removals(surplus), apply, replace)
		return
	}
	work.Prepare = append(work.Prepare, apply...)
	work.Add = replace
	if len(work.Prepare)+len(work.Add) == 0 {
		work.Add = p.spreadSteps()
	}
	start.Replaces = len(work.Add) > 0 // It waits for the successors.
	isStarting := p.wanted.Bootstrap && p.allAreSilent()
	if len(work.Add) > 0 || p.grows() || isStarting {
		work.Add = append(work.Add, start)
	}
	if p.wanted.Bootstrap { // The steps of Remove follow the wait for the cluster.
		work.Remove = []clusterdir.Step{{Title: "Turn the bootstrap off, so that no machine can start a second cluster.", Do: p.apply}}
	}
}

func (p *planner) applyStep() clusterdir.Step {
	title := "Apply " + RootFile + " with Terraform"
	switch {
	case p.wanted.Restore:
		title += ", which starts one machine for the restore and locks the clients out"
	case !p.seen.hasApplied():
		title += fmt.Sprintf(", which creates %d machines, a load balancer, a key and a bucket at your cost", p.wanted.Size)
	case p.grows():
		title += fmt.Sprintf(", which grows the group from %d to %d machines", len(p.seen.machines), p.wanted.Size)
	case p.seen.Applied.Bootstrap && !p.wanted.Bootstrap:
		title += ", which turns the bootstrap off"
	}
	return clusterdir.Step{Title: title + ".", Do: p.apply}
}

func (p *planner) createStore(ctx context.Context) error {
	if err := p.account.CreateStore(ctx); err != nil {
		return err
	}
	return p.updateRecord(ctx, func(*record) {})
}

func (p *planner) warnings() []string {
	var warnings []string
	if p.seen.offline != nil {
		reason, _ := hints.Split(p.seen.offline.Error())
		warnings = append(warnings, "The plan relies on "+RecordObject+" and "+clusterdir.RecordFile+", because up cannot "+reason)
	}
	if p.allAreSilent() {
		warnings = append(warnings, "No node answers. Unless they are starting or down, "+reachHint+".")
	}
	if crowd := p.crowd(); len(crowd) > 0 {
		warnings = append(warnings, fmt.Sprintf("%s are in the zone %s, whose loss would stop the cluster.", list(crowd), crowd[0].Zone))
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
