// Package cluster brings a node into its Raft cluster and takes it out: `hostcheck join` and `hostcheck leave`. It is also the
// layer of a cluster's life: bootstrap (the first start), snapshot and rehearse (backup and restore), rollout (a new image, node by
// node), quorum (when a cluster can lose a voter) and fleet (all nodes on one page).
//
// Join and leave are explicit state machines over the server's API. Each step reads the state from the servers and stores
// none, so that after a crash at any point the next run resumes with the right step. docs/cluster.md has the diagram.
package cluster
