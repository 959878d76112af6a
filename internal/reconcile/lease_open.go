package reconcile

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// openLease logs in to a cluster that serves, and checks that it is the directory's.
func (u *up) openLease(ctx context.Context, v clusterdir.View) error {
	if u.lease != nil || !v.IsEstablished() || !u.IsAdmin() || u.Options.Restore != "" {
		return nil
	}
	login, err := u.Access.Login(ctx, v, clusterdir.RolloutLogin)
	if err != nil {
		return err
	}
	l, err := newLease(ctx, login.Client, login.Close)
	u.lease = l
	if err != nil {
		return err
	}
	l.restored = u.restores
	for _, n := range v.Select(clusterdir.Node.Serves) {
		l.nodes = append(l.nodes, n.Status.NodeID)
	}
	var server struct {
		ClusterID string `json:"cluster_id"`
	}
	if err := login.Client.Read(ctx, "sys/seal-status", &server); err != nil {
		return fmt.Errorf("read the cluster's id: %w", err)
	}
	return u.recordCluster(server.ClusterID, v)
}

// planAfterLease opens the lease, and makes a plan. If that plan has any action, its view is no older than the lease: the
// lock notices only the runs since the lease was read, and the view that the login needs may be from the middle of an
// earlier run. digest is that of the directory.
func (u *up) planAfterLease(ctx context.Context, v clusterdir.View, digest string, look func(context.Context) (clusterdir.View, error),
	planFor func(clusterdir.View) (*plan, error)) (*plan, error) {
	hadLease := u.lease != nil
	if err := u.openLease(ctx, v); err != nil {
		return nil, err
	}
	viewPredatesLease := !hadLease && u.lease != nil
	if !viewPredatesLease || u.DryRun {
		return planFor(v)
	}
	if !u.expectsActions(v, digest) {
		p, err := planFor(v)
		if err != nil || p.isIdle() {
			return p, err
		}
	}
	v, err := comparison.Observe(ctx, look)
	if err != nil {
		return nil, err
	}
	if err := checkNames(u.Run, v); err != nil {
		return nil, err
	}
	return planFor(v)
}

// expectsActions saves planning twice in the cases in which that asks nodes, package mirrors, BMCs or Terraform.
func (u *up) expectsActions(v clusterdir.View, digest string) bool {
	applied := u.lease.get().Digests
	isEdited := len(applied) > 0 && !slices.Contains(applied, digest)
	isNotReady := func(n clusterdir.Node) bool { return n.NotReadyReason() != "" }
	return isEdited || slices.ContainsFunc(v.Nodes, isNotReady) || u.Options.Update || len(u.Options.Replace) > 0
}

func (u *up) closeLease() {
	if u.lease != nil {
		u.lease.close()
	}
}

func (u *up) claim(ctx context.Context) error {
	person, _ := u.Access.Person()
	return u.lease.lock(ctx, person, u.Say, u.abort)
}

func (u *up) recordCluster(id string, v clusterdir.View) error {
	record, err := u.Dir.Record()
	if err != nil {
		return err
	}
	if record.ClusterID != "" && record.ClusterID != id {
		return hints.With(fmt.Errorf("the nodes serve the cluster %q, but %s belongs to the cluster %q", id, u.Dir, record.ClusterID),
			"if the cluster was started anew on purpose, pull the directory, or delete "+u.Dir.Path(clusterdir.RecordFile))
	}
	if u.DryRun {
		return nil
	}
	return u.Dir.UpdateRecord(func(r *clusterdir.Record) {
		r.SetFamily(r.FamilyIn(v))
		r.ClusterID = id
		r.Location = v.Location
	})
}
