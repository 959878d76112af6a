package reconcile

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/platform"
)

// removalTime is enough for an election, and for the promotion of a member that has just joined.
const removalTime = 3 * time.Minute

// Guard refuses to destroy a machine that the cluster still needs, on fresh evidence and for all platforms. The rule about
// quorum, key shares and backups is [quorum.State.SafeToDestroy], which the other commands use too.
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
	for _, a := range remaining {
		if a.isDestructive() {
			all = append(all, *a.Destroys)
		}
	}
	v, err := g.observe(ctx, all...)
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
	return g.holdings(ctx, v, d.Machine).Check()
}

// checkShrinking waits until the cluster could lose all the machines, one after the other.
func (g *Guard) checkShrinking(ctx context.Context, v clusterdir.View, machines []platform.Machine) error {
	var leaving []func(quorum.Member) bool
	for _, m := range machines {
		leaving = append(leaving, runsOn(v, m))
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
	d := platform.Destruction{Machine: m, Reason: reason, Keep: g.run.Provider.Cluster().Size}
	if reason != platform.Shrink {
		d.Keep--
	}
	d.Release = func(ctx context.Context) error {
		v, err := g.observe(ctx, d)
		if err != nil {
			return err
		}
		if err := g.release(ctx, v, d); err != nil {
			return g.refusal(v, d, err)
		}
		return g.closeAudit(ctx, v, d)
	}
	return d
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
	r := g.removal(d.Name, d.Keep)
	r.Inspect = func(ctx context.Context) (quorum.Holdings, error) {
		now, err := g.observe(ctx, d)
		if err != nil {
			return quorum.Holdings{}, err
		}
		return g.holdings(ctx, now, d.Machine), ctx.Err()
	}
	return g.withLogin(ctx, r, func(r removal.Removal) error { return r.Run(ctx, runsOn(v, d.Machine)) })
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
func (g *Guard) observe(ctx context.Context, also ...platform.Destruction) (clusterdir.View, error) {
	v, err := g.cluster.Observe(ctx)
	if err != nil || len(v.Nodes) == 0 {
		return v, err
	}
	for _, d := range also {
		if d.Address == "" || v.NodeAt(d.Address).Node != nil {
			continue
		}
		n, err := g.cluster.Ask(ctx, v, d.Address)
		if err != nil {
			return v, err
		}
		v.Nodes = append(slices.Clip(v.Nodes), n)
	}
	return v, nil
}

func (g *Guard) holdings(ctx context.Context, v clusterdir.View, m platform.Machine) quorum.Holdings {
	own := v.NodeAt(m.Address)
	s := removal.Statuses{Node: own.Node, Status: own.Status, RisksBackup: g.run.Options.RisksBackup()}
	for _, n := range v.Nodes {
		if n.Host() != m.Address {
			s.Others = append(s.Others, n.Status)
		}
	}
	return s.Holdings(ctx, g.sayAbout(m.Name))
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

// runsOn also goes by the id that the machine's node reports, and by the address of a healthy member, so that an outdated
// record cannot make the machine look like no member.
func runsOn(v clusterdir.View, m platform.Machine) func(quorum.Member) bool {
	n := v.NodeAt(m.Address)
	return func(member quorum.Member) bool {
		host, _, _ := net.SplitHostPort(member.Address)
		hasItsID := n.Answers() && n.Status.NodeID == member.ID
		hasItsAddress := member.Healthy && host == m.Address
		return hasItsID || hasItsAddress || m.Runs(operator.Member{NodeID: member.ID, Host: host})
	}
}
