// Package raftdata works on the files of a server's integrated storage. It reads how far the Raft log reaches, keeps
// copies, writes peers.json, and destroys the data. It never reads an entry of the server's own.
//
// On a node only hostcheck-raft@.service changes the data. That unit runs as the server's account and has no network.
// Other units send it a [Request]. The units that remember key shares read the [Barrier] themselves.
package raftdata
