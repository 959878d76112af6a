package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/apierror"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/operate/auditfetch"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/platform"
)

// This file keeps the audit log through up and destroy. [removal.Audit] has the rule.

func doomed(v clusterdir.View, m platform.Machine) removal.Machine {
	n := v.NodeAt(m.Address)
	return removal.Machine{Name: m.Name, Host: m.Address, Node: n.Node, Status: n.Status}
}

// auditWarnings says which entries are lost with some machines.
func auditWarnings(record clusterdir.Record, v clusterdir.View, machines []platform.Machine) []string {
	if record.ClusterID == "" {
		return nil
	}
	isAllSaved := record.Teardown.Stopped && !v.Serves()
	var all []removal.Machine
	for _, m := range machines {
		d := doomed(v, m)
		hasNothingLeft := d.Status == nil && (!m.MayHaveData || isAllSaved)
		if !hasNothingLeft {
			all = append(all, d)
		}
	}
	return removal.AuditWarnings(all)
}

// losing returns the machines whose disks the actions destroy.
func (p *planner) losing(all []Action) []platform.Machine {
	var machines []platform.Machine
	add := func(m platform.Machine) {
		if !slices.ContainsFunc(machines, func(other platform.Machine) bool { return other.Name == m.Name }) {
			machines = append(machines, m)
		}
	}
	for _, a := range all {
		if a.isDestructive() {
			add(a.Destroys.Machine)
		}
		if a.Kind == kindRollout && p.machines.Group != nil {
			for _, n := range p.view.Select(func(n clusterdir.Node) bool { return slices.Contains(a.Stops, n.Name) }) {
				add(platform.Machine{Name: n.Name, Address: n.Host(), MayHaveData: true})
			}
		}
	}
	return machines
}

// recordAuditHeads writes only after a change of the cluster, a new machine or a loss, so that no other run leaves something
// to commit.
func (u *up) recordAuditHeads(ctx context.Context, v clusterdir.View) error {
	if !u.mayWrite() {
		return nil
	}
	// The losses come first, because the view lacks a stream that begins with the sealing.
	if err := backups.AcceptAuditLosses(ctx, u.Run, v); err != nil {
		return err
	}
	record, err := u.Dir.Record()
	if err != nil || !u.hasApplied && !backups.HasUnrecordedAuditLog(record, v) {
		return err
	}
	return backups.RecordAuditHeads(ctx, u.Run, v)
}

// closeAuditLogs precedes a teardown. The first pass finds most obstacles while the cluster still serves.
func closeAuditLogs(ctx context.Context, r *clusterdir.Run, audit *removal.Audit, v clusterdir.View, machines []platform.Machine) error {
	for _, m := range machines {
		if err := audit.Save(ctx, doomed(v, m)); err != nil {
			return fmt.Errorf("%s is untouched, because %w", m.Name, err)
		}
	}
	if err := recordTeardown(r, false); err != nil {
		return err
	}
	for _, m := range machines {
		if err := audit.Close(ctx, doomed(v, m)); err != nil {
			return hints.With(fmt.Errorf("%s is not destroyed, because %w", m.Name, err),
				"to keep the cluster instead, run "+r.Dir.Command("up"))
		}
	}
	hasStopped := func(m platform.Machine) bool { return doomed(v, m).HasAuditLog() }
	if !slices.ContainsFunc(machines, hasStopped) {
		return nil
	}
	return r.Dir.UpdateRecord(func(record *clusterdir.Record) { record.Teardown.Stopped = true })
}

// planServerStart undoes [closeAuditLogs] after a teardown that was refused or given up.
func (p *machinePlanner) planServerStart() {
	if !p.record.Teardown.IsUnfinished() || p.isRestore() {
		return
	}
	stopped := p.view.Select(func(n clusterdir.Node) bool {
		stays := p.view.Describes(n) && !p.view.IsLeftOut(n) && !slices.Contains(p.Options.Replace, n.Name)
		return stays && n.Is(operator.ServerDown) && !n.IsLocked() && !n.IsSealedOnPurpose()
	})
	if len(stopped) == 0 {
		return
	}
	step := clusterdir.Step{Title: "Start the servers that the teardown has stopped on " + clusterdir.List(stopped) + ".",
		Do: func(ctx context.Context) error { return startServers(ctx, p.Run, stopped) }}
	p.plan.PowerOn = append(p.plan.PowerOn, actions(kindPowerOn, step)...)
}

// startServers only warns of a server that fails, because the others may be a quorum, and a later step may be its repair.
func startServers(ctx context.Context, r *clusterdir.Run, nodes []clusterdir.Node) error {
	if err := r.Dir.UpdateRecord(func(record *clusterdir.Record) { record.Teardown.Stopped = false }); err != nil {
		return err
	}
	var starting sync.WaitGroup
	for _, n := range nodes {
		starting.Go(func() {
			err := removal.Machine{Node: n.Node, Status: n.Status}.StartServer(ctx)
			if err != nil && ctx.Err() == nil {
				r.Say(fmt.Sprintf("warning: the server of %s has not started: %s", n.Name, inOneLine(err)))
			}
		})
	}
	starting.Wait()
	return ctx.Err()
}

// keepAuditOfBucket empties a cloud's bucket of the audit log, which only a person deletes, before that bucket is deleted.
func (d *destroyer) keepAuditOfBucket(ctx context.Context) error {
	if _, inCloud := d.Provider.(stores.CloudProvider); !inCloud || len(d.teardown.Purge) == 0 {
		return nil
	}
	copier := &auditfetch.Copier{Folder: d.Dir.Path(backups.CopiesDir), CheckFolder: d.Dir.CheckBackups}
	err := backups.CopyAuditFromStores(ctx, d.Run, copier)
	if copier.Pieces > 0 {
		d.Say("Copied the audit log from the bucket to " + copier.Folder + ".")
	}
	switch {
	case err == nil || ctx.Err() != nil:
		return err
	case errors.Is(err, stores.ErrNone), errors.Is(err, stores.ErrUnknown), apierror.IsNotFound(err): // There is no bucket.
		return nil
	case d.Options.NoBackup:
		d.Say("warning: going on although audit entries may be lost: " + inOneLine(err))
		return nil
	}
	return hints.With(fmt.Errorf("the bucket is kept, because its audit log cannot be copied: %w", err),
		"to lose those entries, run "+d.RepeatWith("--no-backup"))
}

// addAuditLog lists the places that keep the audit log.
func (d *destroyer) addAuditLog(ctx context.Context, r *Remains, record clusterdir.Record) {
	if len(record.Audit) == 0 {
		return
	}
	const yours = " No node expires it any more, and no command deletes it."
	usersStores, _ := backups.UsersStores(ctx, d.Run) // The other parts of the list go on without them too.
	for _, store := range usersStores {
		r.add(true, "The audit log in the folder %s of %s."+yours, audittrail.Folder, store.Name())
	}
	if here, _ := auditfetch.InFolder(ctx, d.Dir.Path(backups.CopiesDir)); len(here) > 0 {
		r.add(false, "The audit log in %s, which needs the directory's backup key."+yours, d.Dir.Path(backups.CopiesDir+"/"+audittrail.Folder))
	}
}
