package converge

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/deploy/road"
)

// This file is about a cluster that was there before its directory. Its nodes join the old servers, which have no agent.

// hasOldServers reports whether an adopted cluster has silent members that the directory does not describe.
func (u *up) hasOldServers(v road.View) bool {
	isOld := func(n road.Node) bool { return !isDescribed(v, n) && !n.Answers() }
	return u.Site.Cluster().Adopted && slices.ContainsFunc(v.Nodes, isOld)
}

// isMoving reports whether an old server may be the active one, so that no node can take a backup. A silent machine that
// the platform is about to remove is no old server.
func (u *up) isMoving(f facts) bool {
	return f.joinsFirst() || (u.hasOldServers(f.view) && len(f.work.Remove) == 0)
}

// joinsFirst reports whether no node has joined the adopted cluster yet.
func (f facts) joinsFirst() bool { return f.adopted && f.record.ClusterID == "" && !f.view.Serves() }

// holderTasks returns what the key holders have to do.
func (u *up) holderTasks(v road.View) []road.Task {
	tasks := v.Tasks(u.Dir)
	if u.Site.Cluster().Adopted && slices.ContainsFunc(v.Nodes, road.Node.AwaitsHolders) {
		tasks = append(tasks, road.Task{
			Text:     "A holder whose share is from before the move types it instead.",
			Commands: []string{u.Dir.Command("unseal", "--share", "-")},
		})
	}
	return tasks
}

// apiPort returns the port at which the nodes serve, because an adopted cluster keeps its own.
func apiPort(v road.View) uint16 {
	for _, n := range v.Select(road.Node.Answers) {
		own, err := netip.ParseAddrPort(strings.TrimPrefix(n.Status.APIAddr, "https://"))
		if err == nil {
			return own.Port()
		}
	}
	return 8200
}
