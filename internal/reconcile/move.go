package reconcile

import (
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// This file is about a cluster that was there before its directory. Its nodes join the old servers, which have no agent.

// hasOldServers reports whether an adopted cluster has silent members that the directory does not describe.
func (u *up) hasOldServers(v clusterdir.View) bool {
	return slices.ContainsFunc(v.Nodes, func(n clusterdir.Node) bool { return v.IsOldServer(u.Provider.Cluster(), n) })
}

// isMoving reports whether an old server may be the active one, so that no node can take a backup. A silent machine that
// the platform is about to remove is no old server.
func (u *up) isMoving(f observedState) bool {
	return f.joinsFirst() || (u.hasOldServers(f.view) && len(f.machines.Remove) == 0)
}

// joinsFirst reports whether no node has joined the adopted cluster yet.
func (f observedState) joinsFirst() bool {
	return f.adopted && f.record.ClusterID == "" && !f.view.Serves()
}
