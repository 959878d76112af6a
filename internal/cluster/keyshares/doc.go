// Package keyshares describes the key shares of a cluster: who holds them, the envelope in which each one reaches its
// holder, and what a node keeps until it has arrived. Nodes and workstations both use it.
//
// Nothing here records which shares are valid. The server's own storage says that (see [raftdata.Keys]), so the answer
// is also right after a restore, after a rekey by other means, and on a member that has missed a rekey.
package keyshares
