package reconcile

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/reconcile/revision"
)

// This file records each revision in the cluster and in the directory: as an attempt before a step, as in effect after it,
// and as finished when a round finds nothing to do.

// isBehind reports whether the cluster has lost revisions that a directory knows, as it does in a restore.
func (e entry) isBehind(record clusterdir.Record) bool { return e.Revision < record.Revision }

// history requires the lease.
func (u *up) history() revision.History {
	return u.lease.get().storedHistory().Resolve(u.unsealer.lastView())
}

// recordAttempt precedes each step that applies the directory. planned is the directory before the bake.
func (u *up) recordAttempt(ctx context.Context, planned version) error {
	// The cluster may have been unreachable when the plan was made.
	if err := u.checkStillFresh(ctx, planned); err != nil {
		return err
	}
	if u.lease.get().Revision == 0 { // The nodes have started with this version.
		return u.recordRevision(ctx, planned, revision.History.Finish)
	}
	return u.recordRevision(ctx, planned, func(h revision.History) revision.History { return h })
}

// recordEffect follows each such step that has succeeded.
func (u *up) recordEffect(ctx context.Context, planned version, kind Kind) error {
	switch kind {
	case kindAccess:
		return u.recordRevision(ctx, planned, revision.History.ConfirmKeys)
	case kindProvision, kindCreate, kindDestroy, kindRollout, kindReload, kindRelocate:
		return u.recordRevision(ctx, planned, revision.History.Confirm)
	}
	return nil
}

func (u *up) recordRevision(ctx context.Context, planned version, advance func(revision.History) revision.History) error {
	now, err := u.readVersion()
	if err != nil {
		return err
	}
	if err := u.writeHistory(ctx, now, planned.digest, advance); err != nil {
		return err
	}
	h := u.history()
	return u.recordSeen(h.Latest(), h.Current.Settings)
}

// recordSeen notes in the directory that it contains a revision.
func (u *up) recordSeen(seen revision.Revision, inEffect revision.Settings) error {
	return u.Dir.UpdateRecord(func(r *clusterdir.Record) {
		r.Revision = max(r.Revision, seen.Number)
		r.RevisionID = seen.Origin.ID
		if inEffect != nil {
			r.Settings = inEffect
		}
	})
}

// writeHistory makes a version the latest one in the cluster's history, and advances that history.
func (u *up) writeHistory(ctx context.Context, now version, planned string, advance func(revision.History) revision.History) error {
	if err := u.claim(ctx); err != nil {
		return err
	}
	h, err := u.historyWith(ctx, now)
	if err != nil {
		return err
	}
	h = advance(h)
	before := u.lease.get()
	document, err := revision.Format.Encode(h, []byte(before.History))
	if err != nil {
		return err
	}
	digests := before.digestsFor(now, planned)
	if string(document) == before.History && slices.Equal(digests, before.Digests) {
		return nil
	}
	latest := h.Latest()
	change := func(e *entry) {
		e.Revision = max(e.Revision, latest.Number) // The number of a failed attempt is never used again.
		e.Author = latest.Author
		e.Time = latest.Time
		e.Digests = digests
		e.History = string(document)
		e.HistoryOf = e.Revision
	}
	// The last step may have caused an election.
	return wait.Every(pace).For(leaseTime).Retry(ctx, func() error { return u.lease.update(ctx, change) })
}

// historyWith returns the history in which a version is the latest one.
func (u *up) historyWith(ctx context.Context, now version) (revision.History, error) {
	e := u.lease.get()
	h := u.history()
	record, err := u.Dir.Record()
	if err != nil {
		return h, err
	}
	switch {
	case e.isBehind(record): // Any setting may have changed in the revisions that are lost.
		h.Base = record.Revision
	case now.Settings.Equal(h.Current.Settings):
		h.Attempt = nil
		return h, nil
	case now.Settings.Equal(h.Latest().Settings):
		return h, nil
	case e.lacksSettingsOf(now, h):
		return withSettings(h, now.Settings), nil
	}
	next := revision.Revision{Time: time.Now().UTC(), Settings: now.Settings}
	next.Number = max(e.Revision, record.Revision) + 1
	next.Author, _ = u.Access.Person()
	next.Origin, err = revision.NewOrigin(ctx, u.Dir)
	return h.Begin(next, u.unsealer.lastView()), err
}

// recordUnchanged completes the records of a directory that describes what runs.
func (u *up) recordUnchanged(ctx context.Context, p *plan) error {
	if u.DryRun || u.lease == nil {
		return nil
	}
	backups.PrepareFolder(ctx, u.Run)
	err := u.Dir.UpdateRecord(func(r *clusterdir.Record) {
		r.Location = p.view.Location
		r.SetFamily(r.FamilyIn(p.view))
		r.Teardown = clusterdir.Teardown{}
		if !p.image.IsSubstitute() { // Another computer may have the original.
			r.Image = p.image
		}
		if !slices.ContainsFunc(p.view.Nodes, clusterdir.Node.AwaitsHolders) {
			r.Restore = clusterdir.Restore{}
		}
	})
	if err != nil {
		return err
	}
	u.reportNewRecipients(p.observation)
	if err := u.finishRevision(ctx, p); err != nil {
		return err
	}
	return u.saveAppliedRecipients(p.Recipients)
}

// finishRevision writes nothing if the cluster and the directory know the same finished revision.
func (u *up) finishRevision(ctx context.Context, p *plan) error {
	e := u.lease.get()
	stored := e.storedHistory()
	hasActed := len(u.done) > 0
	wasRolledBack := e.isBehind(p.record)
	isDue := hasActed || wasRolledBack || !stored.IsFinished() || len(stored.Undone(p.Settings, p.record.Revision)) > 0
	anotherRunHasLock := e.Runner != "" && e.Runner != u.lease.runner
	if isDue && anotherRunHasLock && !wasRolledBack { // A backup that up has taken contains its lock.
		return nil
	}
	if isDue {
		if err := u.writeHistory(ctx, p.version, p.digest, revision.History.Finish); err != nil {
			return err
		}
	}
	current := u.history().Current
	if !hasActed && p.record.Revision >= current.Number {
		return nil
	}
	return u.recordSeen(current, current.Settings)
}
