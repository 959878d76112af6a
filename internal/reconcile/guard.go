package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/reconcile/departure"
)

// removalTime is enough for an election, and for the promotion of a member that has just joined.
const removalTime = 3 * time.Minute

// Guard refuses to destroy a machine that the cluster still needs, on fresh evidence and for all platforms. It checks the
// plan, and has package departure take each machine out of the cluster, as the rack commands do.
type Guard struct {
	run        *clusterdir.Run
	cluster    Cluster
	planned    clusterdir.View // from which the plan was made
	audit      *removal.Audit
	hadCluster bool
	inGroup    bool
}

// Do carries out the first of the remaining actions of a plan. A destructive one begins only if all destructive ones pass,
// and if the backups and the audit entries on its machine are saved.
func (g *Guard) Do(ctx context.Context, remaining []Action) error {
	if remaining[0].isDestructive() {
		if err := g.checkAll(ctx, remaining); err != nil {
			return err
		}
	}
	return remaining[0].Do(ctx)
}

func (g *Guard) checkAll(ctx context.Context, remaining []Action) error {
	var all []platform.Destruction
	var machines []platform.Machine
	for _, a := range remaining {
		if a.isDestructive() {
			all = append(all, *a.Destroys)
			machines = append(machines, a.Destroys.Machine)
		}
	}
	v, err := g.observe(ctx, machines...)
	if err != nil {
		return err
	}
	for _, d := range all {
		if err := g.checkDisk(ctx, v, d); err != nil {
			return g.refusal(v, d, err)
		}
	}
	next := all[0]
	if err := g.cluster.SaveBackups(ctx, v, v.NodeAt(next.Address)); err != nil {
		return g.refusal(v, next, err)
	}
	if err := g.audit.Save(ctx, doomed(v, next.Machine)); err != nil {
		return g.refusal(v, next, err)
	}
	// A successor or a new machine changes the count, so only the removals that follow each other are added up.
	var shrinking []platform.Machine
	for _, a := range remaining {
		if !a.isDestructive() || a.Destroys.Reason != platform.Shrink {
			break
		}
		shrinking = append(shrinking, a.Destroys.Machine)
	}
	if len(shrinking) < 2 || g.neverStarted(v) {
		return nil
	}
	return g.checkShrinking(ctx, v, shrinking)
}

// checkDisk returns an error if a machine's disk has something that is still needed. It requires no login.
func (g *Guard) checkDisk(ctx context.Context, v clusterdir.View, d platform.Destruction) error {
	isRestore := d.Reason == platform.Restore
	cameBack := v.Serves() && !g.planned.Serves()
	followsFirstStart := d.Reason == platform.Shrink && !g.inGroup
	restartsRestore := d.ForRestore && g.inGroup // Its node may serve the temporary cluster.
	// Saving its audit log would stop that server, which the platform's own checks would then take for a lost one.
	showsData := waitsWithData(v.NodeAt(d.Address)) && !g.planned.NodeAt(d.Address).Answers()
	showStatus := g.run.Dir.Command("status") + " shows the cluster"
	switch {
	case isRestore && v.NodeAt(d.Address).Serves() && !restartsRestore:
		return hints.With(errors.New("its node serves, so its cluster is not lost"), showStatus)
	case cameBack && !followsFirstStart:
		return hints.With(errors.New("the cluster has begun to serve since the plan was made"), showStatus)
	case isRestore && showsData && !restartsRestore:
		return hints.With(errors.New("its node has come back with its data since the plan was made"), showStatus)
	case !isRestore && v.Tear().CheckStop() != nil:
		return v.Tear().CheckStop()
	}
	return g.departure(d).Holdings(ctx, g.evidence(v, d.Machine)).Check()
}

// checkShrinking waits until the cluster could lose all the machines, one after the other.
func (g *Guard) checkShrinking(ctx context.Context, v clusterdir.View, machines []platform.Machine) error {
	var leaving []func(quorum.Member) bool
	for _, m := range machines {
		leaving = append(leaving, departure.RunsOn(g.evidence(v, m)))
	}
	r := g.removal(listMachines(machines), g.run.Provider.Cluster().Size)
	err := g.withLogin(ctx, r, func(r removal.Removal) error { return r.CheckAll(ctx, leaving) })
	if err != nil {
		return fmt.Errorf("cannot remove all of %s from the cluster, so their machines are untouched: %w", listMachines(machines), err)
	}
	return nil
}

// destruction returns the order for a platform.
func (g *Guard) destruction(m platform.Machine, reason platform.Reason) platform.Destruction {
	d := platform.Destruction{Machine: m, Reason: reason}
	d.Release = func(ctx context.Context) error {
		v, err := g.observe(ctx, d.Machine)
		if err != nil {
			return err
		}
		if err := g.release(ctx, v, d); err != nil {
			return g.refusal(v, d, err)
		}
		return g.closeAudit(ctx, v, d)
	}
	d.InSteps = func(ctx context.Context, do func(platform.Guard) error) error {
		guard, logout := g.loggedIn(ctx, d)
		defer logout()
		return do(guard)
	}
	return d
}

// membersToKeep returns the number of healthy members that must remain after a machine is destroyed.
func membersToKeep(c clusterdir.Cluster, reason platform.Reason) int {
	if reason == platform.Shrink {
		return c.Size
	}
	return c.Size - 1
}

// departure returns the guard of one machine, which cannot ask the cluster yet.
func (g *Guard) departure(d platform.Destruction) departure.Guard {
	check := func(ctx context.Context) error {
		v, err := g.observe(ctx, d.Machine)
		if err != nil {
			return err
		}
		return g.checkDisk(ctx, v, d)
	}
	return departure.Guard{Removal: g.removal(d.Name, membersToKeep(g.run.Provider.Cluster(), d.Reason)), Dir: g.run.Dir, Check: check,
		HasStarted: !g.neverStarted(g.planned), RisksBackup: g.run.Options.RisksBackup(), Audit: g.audit, Announced: true}
}

// loggedIn leaves a failed login to the guard, because a machine of a failed first start needs none.
func (g *Guard) loggedIn(ctx context.Context, d platform.Destruction) (_ departure.Guard, logout func()) {
	api, logout, err := g.cluster.Login(ctx)
	if err != nil {
		logout = func() {}
	}
	guard := g.departure(d)
	guard.Connect = func() (quorum.API, error) { return api, err }
	return guard, logout
}

// closeAudit follows the removal of the member, so that stopping its server costs the cluster nothing.
func (g *Guard) closeAudit(ctx context.Context, v clusterdir.View, d platform.Destruction) error {
	if err := g.audit.Close(ctx, doomed(v, d.Machine)); err != nil {
		return fmt.Errorf("%s is no member now, but its machine is kept, because %w", d.Name, err)
	}
	return nil
}

// release checks the disk once more, and removes the member under the cluster's lock for removals.
func (g *Guard) release(ctx context.Context, v clusterdir.View, d platform.Destruction) error {
	if err := g.checkDisk(ctx, v, d); err != nil {
		return err
	}
	hasNoCluster := g.neverStarted(g.planned) && g.neverStarted(v)
	if d.Reason == platform.Restore || hasNoCluster {
		return ctx.Err()
	}
	guard, logout := g.loggedIn(ctx, d)
	defer logout()
	return guard.Release(ctx, g.evidence(v, d.Machine))
}

// removeDeadMember inspects no disk, because another machine may have the member's address by now.
func (g *Guard) removeDeadMember(ctx context.Context, id string) error {
	r := g.removal(id, g.run.Provider.Cluster().Size)
	r.OnlyDead = true
	hasID := func(m quorum.Member) bool { return m.ID == id }
	return g.withLogin(ctx, r, func(r removal.Removal) error { return r.Run(ctx, hasID) })
}

func (g *Guard) refusal(v clusterdir.View, d platform.Destruction, cause error) error {
	_, wouldLose := errors.AsType[*quorum.LossError](cause)
	if g.inGroup && wouldLose && keepsShares(v.NodeAt(d.Address)) { // Scripts for clouds rely on this exit code.
		return &clusterdir.Pending{Tasks: v.Tasks(g.run.Dir)}
	}
	return fmt.Errorf("cannot remove %s from the cluster, so its machine is untouched: %w", d.Name, cause)
}

// neverStarted reports whether nothing shows a cluster on these machines.
func (g *Guard) neverStarted(v clusterdir.View) bool {
	onlyWaitsToJoin := g.run.Provider.Cluster().Adopted
	hasData := !onlyWaitsToJoin && slices.ContainsFunc(v.Nodes, waitsWithData)
	return !g.hadCluster && !v.Serves() && !hasData
}

// observe also asks the nodes of machines that are neither in the directory nor members.
func (g *Guard) observe(ctx context.Context, also ...platform.Machine) (clusterdir.View, error) {
	v, err := g.cluster.Observe(ctx)
	if err != nil || len(v.Nodes) == 0 {
		return v, err
	}
	for _, m := range also {
		if m.Address == "" || v.NodeAt(m.Address).Node != nil {
			continue
		}
		n, err := g.cluster.Ask(ctx, v, m.Address)
		if err != nil {
			return v, err
		}
		v.Nodes = append(slices.Clip(v.Nodes), n)
	}
	return v, nil
}

func (g *Guard) evidence(v clusterdir.View, m platform.Machine) platform.Evidence {
	e := platform.Evidence{Observed: platform.Observed{Machine: m, Node: v.NodeAt(m.Address)}, Say: g.sayAbout(m.Name)}
	e.Ask = func(ctx context.Context) (clusterdir.Node, error) {
		now, err := g.observe(ctx, m)
		return now.NodeAt(m.Address), err
	}
	for _, n := range v.Nodes {
		if n.Host() != m.Address {
			e.Others = append(e.Others, platform.Observed{Node: n})
		}
	}
	return e
}

func (g *Guard) removal(name string, keep int) removal.Removal {
	r := removal.Removal{By: "imagebuild up", Keep: keep, Pace: 3 * time.Second, Timeout: removalTime, Say: g.sayAbout(name)}
	if g.inGroup { // The successor of the last machine may still be booting.
		r.Timeout = g.run.Options.Timeout
	}
	return r
}

func (g *Guard) withLogin(ctx context.Context, r removal.Removal, do func(removal.Removal) error) error {
	api, logout, err := g.cluster.Login(ctx)
	if err != nil {
		return err
	}
	defer logout()
	r.API = api
	return do(r)
}

func (g *Guard) sayAbout(name string) func(string) {
	return func(sentence string) { g.run.Say(name + ": " + sentence) }
}
