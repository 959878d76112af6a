package reconcile

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/platform"
)

// Remains is what a run of destroy has left.
type Remains struct {
	Steps int // that it has carried out
	Left  []platform.Leftover
	Tasks []clusterdir.Task
	// Waits means that the cluster is not destroyed until the tasks are done.
	Waits bool
}

func (r *Remains) add(mayCost bool, format string, arguments ...any) {
	r.Left = append(r.Left, platform.Leftover{Task: clusterdir.Task{Text: fmt.Sprintf(format, arguments...)}, MayCost: mayCost})
}

func (d *destroyer) remains(ctx context.Context) (r Remains, err error) {
	r.Steps = len(d.done)
	if d.teardown.Left != nil {
		r.Left, err = d.teardown.Left(ctx)
		if err != nil {
			return r, fmt.Errorf("list what is left: %w", err)
		}
	}
	for _, host := range unknownMembers(d.view) {
		r.add(true, "Any machine of the member at %s, with the cluster's data.", host)
	}
	for _, place := range d.undeleted {
		r.add(true, "Backups in %s that could not be deleted, or that are not known to be this cluster's, such as those from before a restore. "+
			"If this was a copy for tests, they are the original's, so keep them. Otherwise delete them there, or give a new cluster another prefix.", place)
	}
	if d.Options.DeleteBackups {
		r.add(false, "Any backups in other copies of %s, which git does not share.", d.Dir.Path(backups.CopiesDir))
		r.add(false, "Any backups that a rekey has saved on a key holder's workstation, in strongroom/backups below their configuration.")
		usersStores, _ := backups.UsersStores(ctx, d.Run) // The deletion has reported it.
		for _, store := range usersStores {
			r.add(true, "Earlier versions of the deleted objects in %s, if it keeps versions.", store.Name())
		}
	}
	cluster := d.Provider.Cluster()
	if _, inCloud := d.Provider.(stores.CloudProvider); !inCloud && !cluster.NeedsHolders {
		r.add(true, "The seal's key, which you have provided: %s", cluster.Seal)
	}
	record, err := d.Dir.Record()
	if err != nil {
		return r, err
	}
	d.addAuditLog(ctx, &r, record)
	if !record.Teardown.Finished && len(record.Audit) > 0 {
		r.add(false, "The directory %s with its keys. Keep it as long as you need the audit log. You can start an empty cluster from it.", d.Dir)
		return r, nil
	}
	if !record.Teardown.Finished {
		r.add(false, "The directory %s with its keys. Delete it, or start an empty cluster from it.", d.Dir)
		return r, nil
	}
	return r, d.addBackups(ctx, &r)
}

// addBackups adds what was kept for a restore, and how to use or delete it.
func (d *destroyer) addBackups(ctx context.Context, r *Remains) error {
	usersStores, _ := backups.UsersStores(ctx, d.Run) // The assessment goes on without them too.
	for _, store := range usersStores {
		r.add(true, "The backups and the image in %s.", store.Name())
	}
	var none clusterdir.View
	found, err := backups.Assess(ctx, d.Run, none, shares.Read(d.Run, none))
	if err != nil {
		return err
	}
	if newest := found.Copy; newest != nil {
		r.add(false, "The last backup, %s in %s.", newest.Archive, newest.Place)
		r.Tasks = append(r.Tasks, clusterdir.Task{Text: "To bring the cluster back:", Commands: backups.RestoreCommands(d.Dir, *newest)})
	} else {
		r.add(false, "NO BACKUP that this computer can find.")
	}
	r.add(false, "The directory %s, with the keys and the key shares that a restore needs. Git ignores %s, so copy that folder too.",
		d.Dir, d.Dir.Path(backups.CopiesDir))
	r.Tasks = append(r.Tasks, clusterdir.Task{Text: "To delete what was kept for a restore:", Commands: []string{d.Dir.Command("destroy", "--delete-backups")}})
	return nil
}
