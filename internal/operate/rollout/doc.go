// Package rollout replaces the nodes of a cluster one by one: standbys before the active node, the oldest image first. It stops at the first new
// node that does not pass verification, and a second run costs the cluster nothing more. The caller starts and destroys the machines. This package
// decides which one is next, removes it by the rule of package quorum, and checks the new node.
//
// It can also replace servers that have no agent (adopt.go). The last of them is removed only after a new node has
// served as the active node (prove.go). Nodes with two slots can keep their machines, and be upgraded in place
// (inplace.go).
package rollout
