package backups

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
)

// SaveFromDisks copies to [CopiesDir] every backup that would be lost with the disks of some nodes. Only the active node
// writes a backup, so the other machines lack most of them. A node that does not answer must remain replaceable.
func SaveFromDisks(ctx context.Context, r *clusterdir.Run, v clusterdir.View, doomed []clusterdir.Node) error {
	err := copyFromDisks(ctx, r, v, doomed)
	switch {
	case err == nil || ctx.Err() != nil:
		return err
	case r.Options.RisksBackup():
		warn(r, err)
		return nil
	}
	return hints.With(err, "to lose those backups, run "+r.RepeatWith("--no-backup"))
}

func copyFromDisks(ctx context.Context, r *clusterdir.Run, v clusterdir.View, doomed []clusterdir.Node) error {
	keepers := slices.DeleteFunc(slices.Clone(doomed), func(n clusterdir.Node) bool { return !KeepsBackups(n) })
	if len(keepers) == 0 {
		return nil
	}
	if err := r.Dir.CheckBackups(); err != nil {
		return err
	}
	state, err := observe(r, v)
	if err != nil {
		return err
	}
	offers, unlisted := backupfetch.OnNodes(ctx, clusterdir.Clients(keepers))
	offers = offers.Select(func(o backupfetch.ArchiveRef) bool { return !o.InStore && state.hasID(o.ClusterID) })
	var fetched []backupfetch.Copy
	if len(offers) > 0 {
		fetched, err = offers.Fetch(ctx, r.Dir.Path(CopiesDir))
	}
	if copied := len(backupfetch.New(fetched)); copied > 0 {
		r.Say(fmt.Sprintf("Copied the further backups on %s to %s (%d).", clusterdir.List(keepers), r.Dir.Path(CopiesDir), copied))
	}
	if err := errors.Join(unlisted, err); err != nil {
		return fmt.Errorf("save the backups of %s: %w", clusterdir.List(keepers), err)
	}
	return nil
}

// KeepsBackups reports whether a node's disk may have backups that no object store has.
func KeepsBackups(n clusterdir.Node) bool { return reportsBackups(n) && !n.Status.Backups.ReachStore() }
