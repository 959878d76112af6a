package clusterdir

import (
	"net/netip"
	"slices"
	"strings"
)

// Describes reports whether a node is one of the directory's machines.
func (v View) Describes(n Node) bool {
	return n.Destination != "" || slices.Contains(v.Location.Nodes, n.Address) || slices.Contains(v.Location.Nodes, n.Host())
}

// IsDismissed reports whether a cloud's group no longer counts a node's machine.
func (v View) IsDismissed(n Node) bool { return slices.Contains(v.Location.Dismissed, n.Host()) }

// IsOldServer reports whether a member seems to be from before the cluster was adopted. Those have no agent.
func (v View) IsOldServer(c Cluster, n Node) bool {
	return c.Adopted && !v.Describes(n) && !n.Answers()
}

// HolderTasks is [View.Tasks] with what differs in an adopted cluster.
func (v View) HolderTasks(dir Directory, c Cluster) []Task {
	tasks := v.Tasks(dir)
	if c.Adopted && slices.ContainsFunc(v.Nodes, Node.AwaitsHolders) {
		tasks = append(tasks, Task{
			Text:     "A holder whose share is from before the move types it instead.",
			Commands: []string{dir.Command("unseal", "--share", "-")},
		})
	}
	return tasks
}

// APIPort returns the port at which the nodes serve, because an adopted cluster keeps its own.
func (v View) APIPort() uint16 {
	for _, n := range v.Select(Node.Answers) {
		own, err := netip.ParseAddrPort(strings.TrimPrefix(n.Status.APIAddr, "https://"))
		if err == nil {
			return own.Port()
		}
	}
	return 8200
}
