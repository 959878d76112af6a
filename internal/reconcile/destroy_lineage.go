package reconcile

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// The directory of a copy for tests may name the original's lineage, as after a reset of its files. Only the machines can
// say whose backups are theirs.

func (d *destroyer) recordLineage() error {
	return d.Dir.UpdateRecord(func(r *clusterdir.Record) {
		r.SetFamily(r.FamilyIn(d.view))
		r.Teardown.Unconfirmed = d.isUnconfirmed()
	})
}

// isUnconfirmed goes by the first run of a teardown, which may have stopped or destroyed the machines.
func (d *destroyer) isUnconfirmed() bool {
	if _, isKnown := d.view.Lineage(); isKnown {
		return false
	}
	if d.record.Teardown.HasBegun() {
		return d.record.Teardown.Unconfirmed
	}
	hasStarted := d.record.ClusterID != "" && d.record.Lineage != lineage.Pending
	return hasStarted
}

func (d *destroyer) checkLineage(ctx context.Context) error {
	if !d.Options.DeleteBackups || d.Options.AllowOutdated || !d.isUnconfirmed() || !backups.AreShared(ctx, d.Run) {
		return nil
	}
	return hints.With(errors.New("the backups are in a shared place, and no machine has confirmed that they are its own"),
		"switch the machines on if they exist, or leave out --delete-backups; if you are sure that this is no copy for tests, run "+d.RepeatWith("--allow-outdated"))
}
