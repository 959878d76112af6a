package backups

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
)

// InStores lists the archives with the cluster's id in its object stores, of all lineages, and asks no node.
// With an error, it may still return some.
func InStores(ctx context.Context, r *clusterdir.Run) (backupfetch.Offers, error) {
	blocks, err := stores.Blocks(ctx, r)
	if err != nil {
		return nil, err
	}
	user, err := stores.User(ctx, r)
	if err != nil {
		return nil, err
	}
	state, err := observe(r, clusterdir.View{})
	if err != nil {
		return nil, err
	}
	offers, err := backupfetch.InStores(ctx, blocks, user)
	own := offers.Select(func(o backupfetch.ArchiveRef) bool {
		return o.ClusterName == r.Provider.Cluster().Name && state.hasID(o.ClusterID)
	})
	if err == nil && len(own) == 0 && len(offers) > 0 {
		return nil, hints.With(fmt.Errorf("%s has only backups of other clusters", offers[0].Place),
			"to copy those, write the snapshot block into a file, and name that with imagebuild snapshot fetch --node-config")
	}
	return own, err
}
