package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
	"github.com/strongroom/strongroom/internal/reconcile/revision"
)

// observedState is all that a plan is made from.
type observedState struct {
	version
	keyChange
	due     comparison.Result
	view    clusterdir.View
	record  clusterdir.Record
	adopted bool
	// stale says why the directory must not be applied. It may be nil.
	stale error
	// losesShares says why a change of the people must wait. It may be nil.
	losesShares error
	shares      []clusterdir.Step

	image                  bake.Work
	machines               MachinePlan
	keys, backups, restore []clusterdir.Step
	keeping                []clusterdir.Step // of the image
}

// isFirstStart reports whether the cluster has yet to finish its bootstrap.
func (f observedState) isFirstStart() bool {
	return f.record.ClusterID == "" && !f.view.IsEstablished() && len(f.restore) == 0
}

// waitsWithData reports whether a node has a cluster's data, and does not serve it.
func waitsWithData(n clusterdir.Node) bool {
	return n.Is(operator.ServerSealed) || n.Is(operator.ServerLeaderless)
}

// isDown reports whether there is a cluster, but no node serves.
func (f observedState) isDown() bool {
	if f.joinsFirst() && f.machines.startsMachines() {
		return false // The old servers serve, and a sealed node only waits to join them.
	}
	onlySwitchedOff := len(f.machines.PowerOn) > 0 && !f.machines.startsMachines()
	exists := f.record.ClusterID != "" || onlySwitchedOff || slices.ContainsFunc(f.view.Nodes, waitsWithData)
	return exists && !f.view.Serves()
}

// observe changes nothing in the cluster.
func (u *up) observe(ctx context.Context) (f observedState, err error) {
	f.adopted = u.Provider.Cluster().Adopted
	f.digest, err = digestOf(u.Dir)
	if err != nil {
		return f, err
	}
	f.view, err = u.observeWithAllKeys(ctx)
	if err != nil {
		return f, err
	}
	if err := u.checkNames(f.view); err != nil {
		return f, err
	}
	if u.mayWrite() {
		if err := u.Dir.RecordRecoveries(f.view.Recoveries); err != nil {
			return f, err
		}
	}
	f.restore, err = u.restoreSteps(ctx, f.view)
	if err != nil {
		return f, err
	}
	return u.compareAfterLease(ctx, f, u.unsealer.observe, u.compare)
}

// compare completes a state that has its view.
func (u *up) compare(ctx context.Context, f observedState) (_ observedState, err error) {
	f.record, err = u.Dir.Record()
	if err != nil {
		return f, err
	}
	f.Copy, err = revision.Read(u.Run, f.isFirstStart())
	if err != nil {
		return f, err
	}
	f.stale = u.checkFresh(ctx, f.record, f.version)
	f.due = comparison.Of(ctx, u.Run, f.view)
	f.keys = f.due.Keys
	if err := f.due.Failed.Keys; err != nil {
		return f, err
	}
	if err := u.compareShares(ctx, &f); err != nil {
		return f, err
	}
	if err := u.compareKeys(&f); err != nil {
		return f, err
	}
	f.image, err = bake.Plan(ctx, u.Run, f.view)
	if err != nil {
		return f, errors.Join(f.stale, err)
	}
	if f.image.Changed { // An update outdates nodes that run what the directory describes.
		f.due.OtherImage = comparison.WithOtherImage(u.Run, f.view, u.Image)
	}
	f.machines, err = PlanMachines(ctx, u.Run, f.view, LiveCluster{u.Run})
	if err != nil {
		return f, errors.Join(f.stale, err)
	}
	if err := u.compareDerived(&f); err != nil {
		return f, err
	}
	if err := u.checkDecryptionKeys(&f); err != nil {
		return f, err
	}
	if err := f.due.Failed.Signatures; err != nil || f.isDown() || len(f.restore) > 0 {
		f.due.OtherConfig = nil
		return f, err
	}
	for _, doubt := range f.due.Doubts {
		u.SayOnce("warning: " + hints.Render(doubt))
	}
	f.keeping, err = u.keepingSteps(ctx, f)
	if err != nil {
		return f, err
	}
	if err := f.due.Failed.Config; err != nil || u.isMoving(f) {
		return f, err
	}
	f.backups, err = backups.Plan(ctx, u.Run, f.view)
	return f, err
}

func (u *up) checkNames(v clusterdir.View) error { return checkNames(u.Run, v) }

// acceptsServer tells a foreign node whose cluster may be in use from one that a stranger has initialised.
func acceptsServer(n clusterdir.Node) bool { return !n.Status.RefusesServer() }

func checkNames(r *clusterdir.Run, v clusterdir.View) error {
	if err := nodeclient.RefuseTooOld(clusterdir.Statuses(v.Nodes)); err != nil {
		return err
	}
	name := r.Provider.Cluster().Name
	for _, n := range v.Select(clusterdir.Node.Answers) {
		if other := n.Status.Cluster; other != "" && other != name {
			return hints.With(fmt.Errorf("%s belongs to the cluster %q, and %s describes %q", n.Name, other, r.Dir, name),
				"correct the node's address, or the name; a cluster cannot be renamed")
		}
	}
	if v.Serves() { // The plan deals with a single node that has gone astray.
		return nil
	}
	return v.CheckForeign(r.Dir, acceptsServer)
}
