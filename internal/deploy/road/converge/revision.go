package converge

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/deploy/road"
)

// A copy of the directory that has missed a change looks like one that asks to undo it. The cluster therefore counts the
// versions that were applied, and each copy records the last one that it has seen.

// openLedger logs in to a cluster that serves, and checks that it is the directory's.
func (u *up) openLedger(ctx context.Context, v road.View) error {
	if u.ledger != nil || !isEstablished(v) || !u.isAdmin() || u.Wishes.Restore != "" {
		return nil
	}
	login, err := u.Access.Login(ctx, v, road.RolloutLogin)
	if err != nil {
		return err
	}
	l, err := newLedger(ctx, login.Client, login.Close)
	u.ledger = l
	if err != nil {
		return err
	}
	l.restored = u.restores
	for _, n := range v.Select(road.Node.Serves) {
		l.nodes = append(l.nodes, n.Status.NodeID)
	}
	var server struct {
		ClusterID string `json:"cluster_id"`
	}
	if err := login.Client.Read(ctx, "sys/seal-status", &server); err != nil {
		return fmt.Errorf("read the cluster's id: %w", err)
	}
	return u.noteCluster(server.ClusterID, v)
}

// viewAfterLedger opens the ledger, and returns a view that is no older. The lock notices only the runs since the ledger
// was read, and the view that the login needs may be from the middle of an earlier one.
func (u *up) viewAfterLedger(ctx context.Context, v road.View, observe func(context.Context) (road.View, error)) (road.View, error) {
	if u.ledger != nil {
		return v, nil
	}
	if err := u.openLedger(ctx, v); err != nil {
		return v, err
	}
	if u.ledger == nil || u.DryRun {
		return v, nil
	}
	v, err := observeWhole(ctx, observe)
	if err != nil {
		return v, err
	}
	return v, u.checkNames(v)
}

func (u *up) closeLedger() {
	if u.ledger != nil {
		u.ledger.close()
	}
}

func (u *up) claim(ctx context.Context) error {
	person, _ := u.Access.Person()
	return u.ledger.lock(ctx, person, u.Say, u.abort)
}

func (u *up) noteCluster(id string, v road.View) error {
	record, err := u.Dir.Record()
	if err != nil {
		return err
	}
	if record.ClusterID != "" && record.ClusterID != id {
		return hints.With(fmt.Errorf("the nodes serve the cluster %q, but %s belongs to the cluster %q", id, u.Dir, record.ClusterID),
			"if the cluster was started anew on purpose, pull the directory, or delete "+u.Dir.Path(road.RecordFile))
	}
	if u.DryRun {
		return nil
	}
	return u.Dir.Note(func(r *road.Record) {
		r.ClusterID = id
		r.Location = v.Location
	})
}

// checkFresh returns an error if the cluster has got a version of the directory that this copy has never seen.
func (u *up) checkFresh(record road.Record, digest string) error {
	if u.ledger == nil || u.Wishes.Overrule {
		return nil
	}
	e := u.ledger.get()
	if e.Revision <= record.Revision || slices.Contains(e.Digests, digest) {
		return nil
	}
	return hints.With(fmt.Errorf("this copy of %s is outdated: %s has applied revision %d at %s, and the copy knows revision %d",
		u.Dir, e.Author, e.Revision, e.Time.Local().Format(time.DateTime), record.Revision),
		"pull that version, including "+road.RecordFile+"; if it is lost or you mean to undo it, pass --overrule")
}

// noteRevision precedes each change. planned is the directory's digest before the bake.
func (u *up) noteRevision(ctx context.Context, planned string) error {
	if err := u.claim(ctx); err != nil {
		return err
	}
	digest, err := digestOf(u.Dir)
	if err != nil {
		return err
	}
	record, err := u.Dir.Record()
	if err != nil {
		return err
	}
	// The cluster may have been silent when the plan was made.
	if err := u.checkFresh(record, planned); err != nil {
		return err
	}
	person, _ := u.Access.Person()
	advance := func(e *entry) {
		if slices.Contains(e.Digests, digest) {
			return
		}
		digests := []string{digest}
		if wasEdited := !slices.Contains(e.Digests, planned); wasEdited && planned != digest {
			digests = append(digests, planned)
		}
		e.Digests = digests
		e.Revision = max(e.Revision, record.Revision) + 1 // A restore takes the cluster's count back.
		e.Author = person
		e.Time = time.Now().UTC()
	}
	// The last step may have caused an election.
	err = wait.Every(pace).For(leaseTime).Retry(ctx, func() error { return u.ledger.update(ctx, advance) })
	if err != nil {
		return err
	}
	return u.Dir.Note(func(r *road.Record) { r.Revision = max(r.Revision, u.ledger.get().Revision) })
}

// noteUnchanged completes the record of a directory that describes what runs.
func (u *up) noteUnchanged(f facts) error {
	if u.DryRun || u.ledger == nil {
		return nil
	}
	return u.Dir.Note(func(r *road.Record) {
		r.Location = f.view.Location
		r.Image = u.Image
		// Another version may not have reached any node yet, and this copy must not count as having seen it.
		if e := u.ledger.get(); slices.Contains(e.Digests, f.digest) {
			r.Revision = max(r.Revision, e.Revision)
		}
	})
}
