package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/platform"
)

// PlanTeardown returns a platform's teardown if its machines are the directory's, and are all that the cluster has. Each step
// of [platform.Teardown.Destroy] asks the nodes again first, records that the teardown has begun, and stops the servers to
// save their audit logs.
func PlanTeardown(ctx context.Context, r *clusterdir.Run, v clusterdir.View, cluster Cluster) (platform.Teardown, error) {
	if err := checkNames(r, v); err != nil {
		return platform.Teardown{}, err
	}
	t, err := r.Provider.(platform.Provider).PlanTeardown(ctx, r, v)
	if err != nil {
		return t, err
	}
	if err := checkOwnership(r, v, t.Machines); err != nil {
		return t, err
	}
	audit := backups.AuditSaver(r)
	for i, step := range t.Destroy {
		t.Destroy[i].Do = func(ctx context.Context) error {
			now, err := cluster.Observe(ctx)
			if err != nil {
				return err
			}
			if now.Serves() && !v.Serves() {
				return hints.With(errors.New("the cluster has begun to serve since the plan was made"), "it can now take a last backup")
			}
			if err := errors.Join(checkNames(r, now), checkOwnership(r, now, t.Machines)); err != nil {
				return err
			}
			if err := closeAuditLogs(ctx, r, audit, now, t.Machines); err != nil {
				return err
			}
			return step.Do(ctx)
		}
	}
	return t, nil
}

// checkOwnership refuses a node that does not accept the directory's keys, and one that the teardown would leave running.
func checkOwnership(r *clusterdir.Run, v clusterdir.View, machines []platform.Machine) error {
	var problems []error
	for _, n := range v.Nodes {
		isListed := slices.ContainsFunc(machines, func(m platform.Machine) bool { return m.Address == n.Host() })
		switch {
		case n.Answers() && !isListed:
			problems = append(problems, hints.With(fmt.Errorf("the node at %s runs on a machine that this copy of %s does not know", n.Host(), r.Dir),
				"pull the directory, or restore the machine's block; otherwise switch that machine off, and destroy it yourself"))
		case !n.Answers() && !n.IsUnreachable() && isListed && !r.Options.AllowOutdated:
			problems = append(problems, hints.With(fmt.Errorf("%s does not show that it belongs to this cluster: %w", n.Name, n.Err),
				"pull the directory, or correct the address; to go by the platform's records alone, run "+r.RepeatWith("--allow-outdated")))
		}
	}
	return errors.Join(problems...)
}

// unknownMembers returns the hosts of the members that a teardown does not reach, such as the old servers of an adopted cluster.
func unknownMembers(v clusterdir.View) []string {
	var hosts []string
	for _, member := range v.Members() {
		if n := v.NodeAt(member.Host); n.Node == nil || !v.Describes(n) && !n.Answers() {
			hosts = append(hosts, member.Host)
		}
	}
	return hosts
}

// mayLoseData is false only if each machine says that it has none.
func mayLoseData(v clusterdir.View, machines []platform.Machine) bool {
	return slices.ContainsFunc(machines, func(m platform.Machine) bool { return !v.NodeAt(m.Address).Is(operator.ServerUninitialized) })
}

func recordTeardown(r *clusterdir.Run, finished bool) error {
	author, _ := r.Access.Person()
	return r.Dir.UpdateRecord(func(record *clusterdir.Record) {
		record.Teardown.Author = author
		record.Teardown.Time = time.Now().UTC()
		record.Teardown.Finished = finished
	})
}

// isTornDown reports whether up would start a cluster in the place of one that was destroyed.
func (p *machinePlanner) isTornDown() bool {
	isRecorded := p.record.Teardown.Finished || p.listing.TornDown
	return isRecorded && !p.isRestore() && !slices.ContainsFunc(p.view.Nodes, derived.IsInitialised)
}

func (p *machinePlanner) tornDownError() error {
	return hints.With(fmt.Errorf("the cluster %s was destroyed, and its backups were kept", p.Provider.Cluster().Name),
		"to bring it back, run "+p.Dir.Command("up", "--restore", p.Dir.Path(clusterdir.BackupsDir))+
			"; to start an empty cluster, first run "+p.Dir.Command("destroy", "--delete-backups"))
}
