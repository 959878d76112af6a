package backups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
)

// Expiry applies the retention of a cluster to its [CopiesDir]. A nil Expiry keeps everything.
type Expiry struct {
	dir       clusterdir.Directory
	cluster   string
	rules     snapshot.Expiry
	keepAudit time.Duration
}

// Expired counts what [Expiry.Apply] has deleted.
type Expired struct {
	Backups int `json:"backups"`
	Pieces  int `json:"pieces"`
}

// PlanExpiry returns the retention on which the directory and the active node agree, so that neither an outdated copy of the
// directory nor a single node can shorten it. A copy for tests gets none, because it may use the original's folder.
func PlanExpiry(ctx context.Context, r *clusterdir.Run) (*Expiry, error) {
	if r.Dir.IsCopy() {
		return nil, nil
	}
	v, err := r.Observe(ctx)
	if err != nil {
		return nil, err
	}
	return planExpiry(ctx, r, v)
}

func planExpiry(ctx context.Context, r *clusterdir.Run, v clusterdir.View) (*Expiry, error) {
	state, err := observe(r, v)
	if err != nil {
		return nil, err
	}
	if !state.active.IsActive() || Restoring(r.Dir) {
		return nil, errors.New("the cluster takes no backups at the moment")
	}
	s := &search{run: r, view: v, state: state}
	s.readBlock(ctx)
	isRecorded := state.clusterID != "" && state.recorded.Own == state.family.Own
	if !isRecorded || !s.isApplied || s.block == nil {
		return nil, hints.With(fmt.Errorf("%s does not describe the cluster as it runs", r.Dir),
			"pull the directory, or have an admin run "+r.Dir.Command("up"))
	}
	retention := snapshot.Retention{For: s.block.KeepFor, Least: s.block.KeepLeast, Most: s.block.KeepMost}
	return &Expiry{dir: r.Dir, cluster: r.Provider.Cluster().Name, keepAudit: s.block.KeepAuditFor,
		rules: snapshot.Expiry{Retention: retention, ClusterID: state.clusterID, Family: *state.recorded, Now: time.Now()}}, nil
}

// Unexpired leaves out the offers that would be deleted as soon as they were fetched. A standby's disk keeps those.
func (e *Expiry) Unexpired(ctx context.Context, offers backupfetch.Offers) backupfetch.Offers {
	if e == nil {
		return offers
	}
	all, err := copiesOf(e.dir).Manifests(ctx)
	if err != nil { // Apply reports it.
		return offers
	}
	for _, o := range offers {
		all = append(all, o.Manifest)
	}
	expired := e.rules.Expired(all, func(snapshot.Manifest) bool { return true })
	return offers.Select(func(o backupfetch.ArchiveRef) bool { return !slices.Contains(expired, o.Archive) })
}

// ExpiredPieces returns [auditfetch.Copier.Expired]. A bucket keeps the pieces from before a restore for ever.
func (e *Expiry) ExpiredPieces(ctx context.Context) func(audittrail.Piece) bool {
	if e == nil {
		return nil
	}
	// After an error, nothing is left out, and Apply reports it.
	lineages, _ := e.lineages(ctx)
	keptSince, _ := e.audit().KeptSince(ctx, lineages, e.rules.Now, e.keepAudit)
	return func(p audittrail.Piece) bool { return slices.Contains(lineages, p.Lineage) && p.Last.Before(keptSince) }
}

func (e *Expiry) audit() audittrail.Store { return auditfetch.Local(e.dir.Path(CopiesDir), e.cluster) }

func (e *Expiry) lineages(ctx context.Context) ([]lineage.ID, error) {
	all, err := copiesOf(e.dir).Manifests(ctx)
	return e.rules.Lineages(all), err
}

// Apply deletes the backups and the pieces of the audit log that have expired.
func (e *Expiry) Apply(ctx context.Context) (deleted Expired, _ error) {
	if e == nil {
		return deleted, nil
	}
	if err := e.dir.CheckBackups(); err != nil {
		return deleted, err
	}
	lineages, err := e.lineages(ctx)
	if err == nil {
		deleted.Backups, err = copiesOf(e.dir).Expire(ctx, e.rules)
	}
	if err == nil {
		deleted.Pieces, err = e.audit().ExpireAll(ctx, lineages, e.rules.Now, e.keepAudit)
	}
	if err != nil {
		return deleted, hints.With(fmt.Errorf("delete what has expired in %s: %w", e.dir.Path(CopiesDir), err),
			"this account must be allowed to delete the other accounts' files: see imagebuild help shared-folder")
	}
	return deleted, nil
}
