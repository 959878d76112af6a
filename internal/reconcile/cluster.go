package reconcile

import (
	"context"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
)

// Cluster is what the [Guard] asks of the nodes. Tests have a model of it.
type Cluster interface {
	Observe(context.Context) (clusterdir.View, error)
	// Ask requests the status of a node that a view lacks.
	Ask(ctx context.Context, v clusterdir.View, address string) (clusterdir.Node, error)
	Login(context.Context) (api quorum.API, logout func(), err error)
	// SaveBackups copies the backups that would be lost with a node's disk.
	SaveBackups(context.Context, clusterdir.View, clusterdir.Node) error
}

// LiveCluster is the cluster of a run.
type LiveCluster struct{ *clusterdir.Run }

// Ask implements [Cluster].
func (LiveCluster) Ask(ctx context.Context, v clusterdir.View, address string) (clusterdir.Node, error) {
	return v.Ask(ctx, address)
}

// SaveBackups implements [Cluster].
func (c LiveCluster) SaveBackups(ctx context.Context, v clusterdir.View, n clusterdir.Node) error {
	return backups.SaveFromDisks(ctx, c.Run, v, []clusterdir.Node{n})
}

// Login implements [Cluster].
func (c LiveCluster) Login(ctx context.Context) (quorum.API, func(), error) {
	return c.LoginForRemoval(ctx)
}
