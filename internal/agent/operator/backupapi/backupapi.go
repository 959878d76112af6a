// Package backupapi executes the operations on backups and on the audit log, in hostcheck-operator-archive@.service. It has the
// credentials of the sinks, so a workstation needs none. It never decrypts or deletes an archive.
package backupapi

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// Archivist serves the archives that carry its cluster's name. Other clusters may share a sink.
type Archivist struct {
	Memory Memory
	// Open returns the cluster's name, and the sinks of node.hcl.
	Open func() (cluster string, sinks []snapshot.Sink, err error)
}

// Handlers returns the handlers of the worker "archive".
func (a Archivist) Handlers() worker.Handlers {
	return worker.Handlers{
		operator.Archives: worker.Handle(a.list),
		operator.Download: worker.Handle(a.download),
		operator.Record:   worker.Handle(a.record),

		operator.RekeyBackup:  worker.Handle(a.rekeyBackup),
		operator.LatestStored: worker.Handle(a.latestStored),
	}
}

func (a Archivist) list(ctx context.Context, call *worker.Call, _ struct{}) (messages.Sinks, error) {
	return a.sendListings(call, func(sink snapshot.Sink, _ string) snapshot.Listing { return snapshot.List(ctx, sink) })
}

// latestStored shows people without a store's credentials that a backup exists there.
func (a Archivist) latestStored(ctx context.Context, call *worker.Call, _ struct{}) (messages.Sinks, error) {
	// A node that has not been active knows no cluster id, but a client asks the active one.
	owner := snapshot.Owner(a.Memory.read(takenFile).ClusterID, a.Memory.lineage())
	return a.sendListings(call, func(sink snapshot.Sink, cluster string) snapshot.Listing {
		if !snapshot.IsStore(sink.Name()) {
			return snapshot.Listing{}
		}
		return snapshot.ListLatest(ctx, sink, cluster, owner)
	})
}

func (a Archivist) sendListings(call *worker.Call, list func(sink snapshot.Sink, cluster string) snapshot.Listing) (messages.Sinks, error) {
	var result messages.Sinks
	cluster, sinks, err := a.Open()
	if err != nil {
		return result, err
	}
	for _, sink := range sinks {
		listing := list(sink, cluster)
		if listing.Error != "" {
			result.Problems = append(result.Problems, listing.Sink+": "+listing.Error)
		}
		for _, archive := range listing.Archives {
			if !snapshot.IsNamedAfter(cluster, archive.Name) {
				continue
			}
			if err := call.Item(messages.StoredArchive{Sink: listing.Sink, Listed: archive}); err != nil {
				return result, err
			}
		}
	}
	return result, nil
}

func (a Archivist) sinksFor(archive string) ([]snapshot.Sink, error) {
	cluster, sinks, err := a.Open()
	if err == nil && !snapshot.IsNamedAfter(cluster, archive) {
		return nil, operator.Errorf(operator.Refused, "select the archive's cluster", "%.120s is no archive of the cluster %q", archive, cluster)
	}
	return sinks, err
}

func (a Archivist) sinkOf(p messages.DownloadParameters) (snapshot.Sink, error) {
	sinks, err := a.sinksFor(p.Archive)
	if err != nil {
		return nil, err
	}
	return sinkNamed(sinks, p.Sink)
}

func sinkNamed(sinks []snapshot.Sink, name string) (snapshot.Sink, error) {
	i := slices.IndexFunc(sinks, func(s snapshot.Sink) bool { return s.Name() == name })
	if i < 0 {
		return nil, operator.Errorf(operator.Refused, "run the command again", "node.hcl has no sink %.120q", name)
	}
	return sinks[i], nil
}

// rekeyBackup gives a key holder no other archive than that of the running rekey.
func (a Archivist) rekeyBackup(ctx context.Context, call *worker.Call, p messages.RekeyBackupParameters) (snapshot.Manifest, error) {
	var none snapshot.Manifest
	c, err := keyshares.ReadCeremony(a.Memory.Root, keyshares.Rekey)
	if err != nil {
		return none, err
	}
	if c == nil || c.ID != p.ID || c.Backup == nil {
		return none, operator.Errorf(operator.Refused, "imagebuild rekey status shows how things stand",
			"the rekey %.8q does not wait for its last proof on this node", p.ID)
	}
	wanted := messages.DownloadParameters{Sink: c.Backup.Sink, Archive: c.Backup.Archive}
	sink, err := a.sinkOf(wanted)
	if err != nil {
		return none, err
	}
	if p.Content {
		if _, err := a.download(ctx, call, wanted); err != nil {
			return none, err
		}
	}
	return snapshot.ReadManifest(ctx, sink, wanted.Archive)
}

func (a Archivist) download(ctx context.Context, call *worker.Call, p messages.DownloadParameters) (messages.Downloaded, error) {
	var missing messages.Downloaded
	sink, err := a.sinkOf(p)
	if err != nil {
		return missing, err
	}
	err = snapshot.Relay(ctx, sink, p.Archive, call)
	if errors.Is(err, snapshot.ErrNotFound) {
		return missing, nil
	}
	return messages.Downloaded{Found: err == nil}, err
}

func (a Archivist) record(ctx context.Context, call *worker.Call, p messages.RecordParameters) (struct{}, error) {
	if p.Rehearsal != nil && !call.Client.Role.Includes(operator.Admin) {
		return struct{}{}, operator.Errorf(operator.Forbidden, "use a certificate with the role admin",
			"only an admin can record a restore test, and the certificate of %q has the role %q", call.Client.Name, call.Client.Role)
	}
	var errs []error
	if r := p.Rehearsal; r != nil {
		sinks, err := a.sinksFor(r.Archive)
		if err != nil {
			return struct{}{}, err
		}
		errs = append(errs, a.Memory.note(rehearsedFile, messages.EventOf(p.ClusterID, *r)))
		for _, sink := range sinks {
			if err := snapshot.AddRehearsal(ctx, sink, *r); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", sink.Name(), err))
			}
		}
	}
	errs = append(errs, a.Memory.note(fetchedFile, operator.BackupEvent{At: p.Fetched, ClusterID: p.ClusterID}))
	return struct{}{}, errors.Join(errs...)
}
