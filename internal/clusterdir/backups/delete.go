package backups

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/cloud/apierror"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// UsersStores returns the object stores that people have named in the inventory. The bucket of a cloud is the platform's.
func UsersStores(ctx context.Context, r *clusterdir.Run) ([]objectstore.Store, error) {
	if _, inCloud := r.Provider.(stores.CloudProvider); inCloud {
		return nil, nil
	}
	all, err := stores.Open(ctx, r)
	if errors.Is(err, stores.ErrNone) {
		return nil, nil
	}
	return all, err
}

// AreShared reports whether [Delete] reaches a place that another copy of the directory may use too.
func AreShared(ctx context.Context, r *clusterdir.Run) bool {
	if r.Dir.LinksBackups() {
		return true
	}
	places, err := UsersStores(ctx, r)
	return err != nil || len(places) > 0
}

// Delete deletes the cluster's archives in [CopiesDir] and in [UsersStores]. It returns the places that still have archives
// with the cluster's name, because they have refused the deletion or because those are another cluster's.
//
// A copy for tests has the same ancestors as the cluster itself, so their archives go only from a folder of this directory alone.
func Delete(ctx context.Context, r *clusterdir.Run) (remaining []string, _ error) {
	if err := r.Dir.CheckBackups(); err != nil {
		return nil, err
	}
	record, err := r.Dir.Record()
	if err != nil {
		return nil, err
	}
	places, err := UsersStores(ctx, r)
	if err != nil {
		return nil, err
	}
	// The copies go last, so that nothing is lost here while a store cannot be reached.
	replaced := copiesOf(r.Dir).Replaced()
	for _, place := range append(places, replaced, copiesOf(r.Dir)) {
		// The directory of a copy may once have been the original's, or have the team's share mounted in it.
		isSharedFolder := !snapshot.IsStore(place.Name()) && (r.Dir.LinksBackups() || r.Dir.IsCopy())
		if isSharedFolder && record.ClusterID == "" {
			remaining = append(remaining, place.Name())
			continue
		}
		deleted := lineage.Of(record.Lineage)
		if !snapshot.IsStore(place.Name()) && !isSharedFolder {
			deleted.Ancestors = record.Ancestors
		}
		mayBeCopy := r.Dir.IsCopy() || isSharedFolder && len(record.Ancestors) > 0
		if place == replaced && !mayBeCopy { // A roll-back does not know the lineage of the state that it saves.
			deleted.Own = lineage.Unnamed
		}
		isEmptied, err := deleteIn(ctx, place, r.Provider.Cluster().Name, record.ClusterID, deleted)
		if err != nil {
			return nil, fmt.Errorf("delete the backups in %s: %w", place.Name(), err)
		}
		if !isEmptied {
			remaining = append(remaining, place.Name())
		}
	}
	return remaining, nil
}

// deleteIn goes by the name alone only if the id is unknown and the place is no store, which other clusters may share.
func deleteIn(ctx context.Context, place objectstore.Store, name, id string, deleted *lineage.Family) (isEmptied bool, _ error) {
	objects, err := place.List(ctx)
	if err != nil {
		return false, err
	}
	listing := snapshot.List(ctx, place)
	if listing.Error != "" {
		return false, errors.New(listing.Error)
	}
	goesByName := id == "" && !snapshot.IsStore(place.Name())
	isEmptied = true
	for _, a := range listing.Archives {
		if !snapshot.IsNamedAfter(name, a.Name) {
			continue
		}
		hasID := id != "" && a.Manifest != nil && a.Manifest.ClusterID == id && deleted.Contains(a.Manifest.Lineage)
		if !hasID && !goesByName {
			isEmptied = false
			continue
		}
		err := deleteArchive(ctx, place, a.Name, objects)
		if isRefused(err) {
			isEmptied = false
		} else if err != nil {
			return false, err
		}
	}
	if id == "" {
		return isEmptied, nil
	}
	return isEmptied, deleteOrphans(ctx, place, name, id, deleted.Own)
}

// deleteOrphans finishes the deletions that an earlier run has begun.
func deleteOrphans(ctx context.Context, place objectstore.Store, name, id string, own lineage.ID) error {
	orphans, err := snapshot.Orphans(ctx, place, name, id, own)
	if err != nil {
		return err
	}
	for _, orphan := range orphans {
		err := place.Remove(ctx, orphan)
		if err != nil && !isRefused(err) {
			return err
		}
	}
	return nil
}

// isRefused reports whether a deletion would fail again. The nodes' key need not allow deletions.
func isRefused(err error) bool {
	return apierror.IsDenied(err) || errors.Is(err, objectstore.ErrRetained)
}

// deleteArchive begins with the archive itself, so that one which the store retains stays complete.
func deleteArchive(ctx context.Context, place objectstore.Store, archive string, objects []objectstore.Object) error {
	names := []string{archive}
	for _, o := range objects {
		if strings.HasPrefix(o.Name, archive+".") {
			names = append(names, o.Name)
		}
	}
	for _, name := range names {
		if err := place.Remove(ctx, name); err != nil {
			return err
		}
	}
	return nil
}
