package bake

import (
	"context"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/images"
)

// DeleteKeptImages deletes the copies that the directory has put beside its backups. It only warns about a failure.
func DeleteKeptImages(ctx context.Context, r *clusterdir.Run) {
	images.List(ctx, r).Prune(ctx, measuredRootHashes(r.Dir), func(clusterdir.Image) bool { return true })
}
