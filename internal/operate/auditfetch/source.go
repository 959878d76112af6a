// Package auditfetch reaches the pieces of a cluster's audit log wherever they are, and copies them into a folder. It
// decrypts nothing.
package auditfetch

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// Source is a place with pieces: a folder, an object store or a node's outbox. [audittrail.Store] describes the methods.
type Source interface {
	Name() string
	Months(ctx context.Context, since time.Time) ([]string, error)
	List(ctx context.Context, month string) ([]audittrail.Listed, error)
	GetAll(ctx context.Context, pieces []audittrail.Piece, each func(p audittrail.Piece, content []byte, err error) error) error
}

// Local returns the pieces of a cluster in a folder of backups.
func Local(folder, cluster string) audittrail.Store {
	return audittrail.In(snapshot.Copies(folder), cluster)
}

// InFolder returns the pieces of each cluster in a folder of backups.
func InFolder(ctx context.Context, folder string) ([]Source, error) {
	clusters, err := clustersIn(ctx, snapshot.File{Directory: folder})
	var sources []Source
	for _, cluster := range clusters {
		sources = append(sources, Local(folder, cluster))
	}
	return sources, err
}

// clustersIn returns the names of the clusters that have pieces in a store of backups.
func clustersIn(ctx context.Context, backups snapshot.Sink) ([]string, error) {
	folders, err := backups.Folder(audittrail.Folder).Folders(ctx)
	clusters := slices.DeleteFunc(folders, func(name string) bool { return !names.IsName(name) })
	slices.Sort(clusters)
	return clusters, err
}

// ListSince returns the pieces of all months from that of since on.
func ListSince(ctx context.Context, source Source, since time.Time) ([]audittrail.Listed, error) {
	months, err := source.Months(ctx, since)
	if err != nil {
		return nil, err
	}
	var all []audittrail.Listed
	for _, month := range months {
		pieces, err := source.List(ctx, month)
		if err != nil {
			return nil, err
		}
		all = append(all, pieces...)
	}
	return all, nil
}
