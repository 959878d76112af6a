package reconcile

import (
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// This file is about a cluster that was there before its directory. Its nodes join the old servers, which have no agent.

// hasOldServers reports whether an adopted cluster has silent members that the directory does not describe.
func hasOldServers(r *clusterdir.Run, v clusterdir.View) bool {
	return slices.ContainsFunc(v.Nodes, func(n clusterdir.Node) bool { return v.IsOldServer(r.Provider.Cluster(), n) })
}

// isMoving reports whether an old server may be the active one, so that no node can take a backup. A silent machine that
// the platform is about to remove is no old server.
func (p *planner) isMoving() bool {
	return p.joinsFirst() || (hasOldServers(p.Run, p.view) && len(p.machines.Remove) == 0)
}

// joinsFirst reports whether no node has joined the adopted cluster yet.
func (p *planner) joinsFirst() bool {
	return p.Provider.Cluster().Adopted && p.record.ClusterID == "" && !p.view.Serves()
}
