package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/lockout"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// destroyer is one run of destroy. It plans once, because nothing that it does brings further work to light.
type destroyer struct {
	*up
	view     clusterdir.View
	record   clusterdir.Record
	teardown platform.Teardown
	backups  backups.Assessment // as they were before the run
	warnings []string
	// undeleted are the places that still have archives after their deletion.
	undeleted []string
}

// Destroy tears the cluster of a directory down. Unless the options say otherwise, it keeps all that a restore needs.
func Destroy(ctx context.Context, r *clusterdir.Run, o Approval) (Remains, error) {
	options := r.Options
	options.Destroy = true
	if !r.IsAdmin() {
		name, role := r.Access.Person()
		return Remains{}, fmt.Errorf("only an admin can destroy a cluster, and %s has the role %s", name, role)
	}
	return withRun(ctx, r.With(options), o, func(u *up, ctx context.Context) (Remains, error) {
		d := &destroyer{up: u}
		err := d.run(ctx)
		if pending, waits := errors.AsType[*clusterdir.Pending](err); waits {
			return Remains{Tasks: pending.Tasks, Waits: true}, nil
		}
		if err != nil {
			return Remains{}, err
		}
		u.Progress.Begin("", "Looking for what is left.")
		return d.remains(ctx)
	})
}

func (d *destroyer) run(ctx context.Context) error {
	d.Progress.Begin("", "Looking for what there is to destroy.")
	planned, err := d.readVersion()
	if err != nil {
		return err
	}
	if err := d.examine(ctx, planned); err != nil {
		return err
	}
	p, err := d.plan(ctx)
	if err != nil || len(p.actions) == 0 {
		return err
	}
	d.Image = p.image
	if err := d.approve(ctx, p); err != nil {
		return err
	}
	if err := d.checkUnedited(planned); err != nil {
		return err
	}
	if d.lease != nil {
		d.Progress.Begin("", "Taking the cluster's lock.")
		if err := d.claim(ctx); err != nil {
			return err
		}
	}
	if err := d.recordLineage(); err != nil {
		return err
	}
	backups.PrepareFolder(ctx, d.Run)
	for i, a := range p.actions {
		if err := d.announced(ctx, p, i, a.Do); err != nil {
			return err
		}
	}
	return nil
}

// checkFolder finds a shared folder that is not mounted before any machine is gone.
func (d *destroyer) checkFolder() error {
	savesBackup := len(d.teardown.Destroy) > 0 && !d.Options.NoBackup
	if !savesBackup && !d.Options.DeleteBackups {
		return nil
	}
	return d.Dir.CheckBackups()
}

// examine finds the cluster, and refuses one that this copy of the directory does not describe.
func (d *destroyer) examine(ctx context.Context, mine version) (err error) {
	if err := d.observeWithLease(ctx); err != nil {
		return err
	}
	d.record, err = d.Dir.Record()
	if err != nil {
		return err
	}
	if err := d.checkStillFresh(ctx, mine); err != nil {
		return err
	}
	d.teardown, err = PlanTeardown(ctx, d.Run, d.view, LiveCluster{d.Run})
	if err != nil {
		return err
	}
	d.backups, err = backups.Assess(ctx, d.Run, d.view, shares.Read(d.Run, d.view))
	return err
}

// observeWithLease looks again after it has read the lease, because the lock notices only the runs since then.
func (d *destroyer) observeWithLease(ctx context.Context) (err error) {
	d.view, err = comparison.Observe(ctx, d.unsealer.observe)
	if err != nil {
		return err
	}
	if _, lacksKeys := lockout.LaterKeys(d.Run, d.view); lacksKeys && !d.Options.AllowOutdated {
		return d.lacksKeysError()
	}
	if err := d.view.CheckForeign(d.Dir, acceptsServer); err != nil {
		return err
	}
	if err := checkNames(d.Run, d.view); err != nil || backups.AwaitsRestore(d.Dir, d.view) {
		return err
	}
	err = d.openLease(ctx, d.view)
	loginFailed := err != nil && d.lease == nil && ctx.Err() == nil
	switch {
	case loginFailed && d.Options.AllowOutdated:
		d.warn("Neither the cluster's id nor its lock can be checked: " + inOneLine(err))
		return nil
	case loginFailed:
		return hints.With(err, "to go on without the cluster's id and its lock, run "+d.RepeatWith("--allow-outdated"))
	case err != nil || d.lease == nil:
		return err
	}
	d.view, err = comparison.Observe(ctx, d.unsealer.observe)
	return err
}

func (d *destroyer) warn(sentence string) { d.warnings = append(d.warnings, sentence) }

// plan has the order of every teardown.
func (d *destroyer) plan(ctx context.Context) (*plan, error) {
	if err := errors.Join(d.checkMachinesAreKnown(), d.checkNotRestored(), d.checkLineage(ctx)); err != nil {
		return nil, err
	}
	if err := d.checkFolder(); err != nil {
		return nil, err
	}
	securing, err := d.secure(ctx)
	if err != nil {
		return nil, err
	}
	baking, err := d.bake(ctx)
	if err != nil {
		return nil, err
	}
	all := slices.Concat(
		actions(kindBake, baking.Steps...),
		actions(kindBackup, securing...), // The last backup comes as late as possible.
		actions(kindDestroy, d.teardown.Destroy...),
		actions(kindDestroy, d.finish()...),
		actions(kindDestroy, d.purge()...),
	)
	if hosts := unknownMembers(d.view); len(hosts) > 0 {
		d.warn("The directory does not describe these members, so any machine that they still have keeps its data: " + strings.Join(hosts, ", "))
	}
	d.warnings = append(d.warnings, auditWarnings(d.record, d.view, d.teardown.Machines)...)
	cluster := d.Provider.Cluster()
	heading := fmt.Sprintf("This destroys the cluster %s at %s. Its backups, its audit log and its seal's key are kept.\n", cluster.Name, cluster.Hostname)
	if d.Options.DeleteBackups {
		heading = fmt.Sprintf("This destroys the cluster %s at %s WITH ITS BACKUPS. Nothing can bring it back. Its audit log is kept.\n", cluster.Name, cluster.Hostname)
	}
	return &plan{actions: all, image: baking.Image, changes: heading, warnings: slices.Concat(d.warnings, d.teardown.Warnings)}, nil
}

// checkMachinesAreKnown does not take a copy's ignorance for a teardown. Only one copy has the machines of a lab.
func (d *destroyer) checkMachinesAreKnown() error {
	shouldExist := d.record.ClusterID != "" && !d.record.Teardown.HasBegun()
	if !shouldExist || len(d.teardown.Destroy) > 0 || d.Options.AllowOutdated {
		return nil
	}
	return hints.With(fmt.Errorf("%s records a cluster, but this copy knows none of its machines", d.Dir.Path(clusterdir.RecordFile)),
		"pull the directory, and destroy a lab in the copy that has started it; if the machines are gone, run "+d.RepeatWith("--allow-outdated"))
}

// checkNotRestored protects the images and the key of a cluster that was restored elsewhere, and that has the same name and id.
func (d *destroyer) checkNotRestored() error {
	isGoneHere := d.record.Teardown.Finished && len(d.teardown.Machines) == 0
	newest := d.backups.Latest
	hasLaterBackup := newest != nil && newest.Taken.After(d.record.Teardown.Time)
	if !d.Options.DeleteBackups || d.Options.AllowOutdated || !isGoneHere || !hasLaterBackup {
		return nil
	}
	return hints.With(fmt.Errorf("%s in %s is newer than the teardown, so the cluster seems to run elsewhere", newest.Archive, newest.Place),
		"pull the directory; if you are sure that no cluster needs these backups, run "+d.RepeatWith("--allow-outdated"))
}

// bake gets the image for a platform whose installer erases the disks.
func (d *destroyer) bake(ctx context.Context) (bake.Work, error) {
	if !slices.ContainsFunc(d.teardown.Destroy, func(s clusterdir.Step) bool { return s.NeedsImage }) {
		return bake.Work{}, nil
	}
	return bake.Plan(ctx, d.Run, d.view, false)
}

// knowsCluster reports whether there is anything that a teardown could destroy, or that a restore could bring back.
func (d *destroyer) knowsCluster() bool {
	isRecorded := d.record.ClusterID != "" || d.record.Teardown.HasBegun()
	return isRecorded || len(d.teardown.Destroy)+len(d.teardown.Purge) > 0
}

func (d *destroyer) finish() []clusterdir.Step {
	isFinished := d.record.Teardown.Finished && len(d.teardown.Destroy) == 0
	if isFinished || !d.knowsCluster() {
		return nil
	}
	title := "Record in " + d.Dir.Path(clusterdir.RecordFile) + " that the cluster is destroyed."
	return []clusterdir.Step{{Title: title, Do: func(context.Context) error {
		d.abandonLease()
		if err := backups.AbandonRestore(d.Dir); err != nil {
			return err
		}
		hasNothingToRestore := d.record.ClusterID == "" && d.backups.Taken.IsZero() && len(d.teardown.Purge) == 0 && !d.view.Serves()
		if hasNothingToRestore {
			return machines.ForgetCluster(d.Dir)
		}
		return recordTeardown(d.Run, true)
	}}}
}

// abandonLease spares the wait for a cluster that no longer exists.
func (d *destroyer) abandonLease() {
	if d.lease != nil {
		d.lease.release()
		d.lease = nil
	}
}

// purge deletes the backups before the key, and forgets the cluster only when both are gone.
func (d *destroyer) purge() []clusterdir.Step {
	if !d.Options.DeleteBackups || (!d.knowsCluster() && d.backups.Copy == nil) {
		return nil
	}
	deletion := clusterdir.Step{
		Title: "DELETE THE CLUSTER'S BACKUPS and their images in " + d.Dir.Path(backups.CopiesDir) + ", and in any object store of the nodes.",
		Do: func(ctx context.Context) (err error) {
			if err := d.keepAuditOfBucket(ctx); err != nil {
				return err
			}
			d.undeleted, err = backups.Delete(ctx, d.Run)
			if err != nil {
				return err
			}
			bake.DeleteKeptImages(ctx, d.Run)
			return ctx.Err()
		},
	}
	forgetting := clusterdir.Step{Title: "Forget the cluster, so that up would start an empty one.",
		Do: func(context.Context) error { return machines.ForgetCluster(d.Dir) }}
	return slices.Concat([]clusterdir.Step{deletion}, d.teardown.Purge, []clusterdir.Step{forgetting})
}
