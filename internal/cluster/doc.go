// Package cluster joins a node to its Raft cluster and removes it again. The agent and the commands `hostcheck join`
// and `hostcheck leave` use it.
//
// A join is a state machine, whose table of steps is in joiner.go:
//
//	gate → api → local → find → prove → judge → join → unseal → listed → ready
//
// A node that is already a member skips from local to unseal or listed. On OpenBao, listed leads through promote once.
// Each step reads the current state from the servers, and every attempt begins at gate, so a join can be interrupted
// at any point. The section "States" of docs/concepts/cluster.md describes each state.
//
// The packages below this one cover the rest of a cluster's life:
//
//   - bootstrap initialises a new cluster.
//   - snapshot takes backups.
//   - takeover predicts whether a node could become the active node.
//   - quorum determines when a cluster can lose a voter.
//
// What acts on a cluster from a workstation is in the layer operate.
package cluster
