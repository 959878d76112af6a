package cluster

import (
	"context"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/vault"
)

const contactHint = "check that the members reach each other at the cluster port"

// contact returns why a standby seems to be cut off or removed. Vault reports its connection itself (serverState.healthy). OpenBao does not, and a
// standby of it names the last active node for ever, so it counts what that node responds to a request which every standby forwards.
func (j *Joiner) contact(ctx context.Context, own serverState) error {
	if own.active || own.reportsConnection {
		return nil
	}
	// An open cluster port is not enough, because the last active node keeps it open after it has lost the quorum.
	if !j.server.Forwards(ctx) {
		return failed(contactHint, "this node has no connection to the active node, which last was %s", own.leader)
	}
	if j.token(ctx) != nil {
		return clusterPortOf(ctx, own)
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	state, err := j.server.AutopilotState(ctx, j.Session.Reveal())
	switch {
	case vault.StatusCode(err) == http.StatusForbidden, vault.StatusCode(err) == http.StatusTooManyRequests:
		return clusterPortOf(ctx, own)
	case err != nil:
		return failed(contactHint, "this node has no connection to the active node: %s", vault.Reason(err))
	}
	if _, listed := state.Servers[j.Identity.NodeID]; !listed {
		return failed("if it was removed, "+resetHint, "the active node does not list this node (%s)", j.Identity.NodeID)
	}
	return nil
}

// followedLog is what a standby has seen of its Raft log while it is watched.
type followedLog struct {
	index     uint64 // committed at the last look
	confirmed uint64 // committed when the active node last confirmed the contact
	looks     int    // since then
}

// looksPerContact is after how many looks the active node is asked in any case: half an hour.
const looksPerContact = 180

// stillInContact is [Joiner.contact] for a member that is watched. The request of contact is audited, so it is only sent if the Raft log leaves a doubt.
// A log that grows comes from an active node that lists this node. A log that has stopped may end with this node's removal, unless the active node has
// confirmed the contact since.
func (j *Joiner) stillInContact(ctx context.Context, own serverState, log *followedLog) error {
	if own.active || own.reportsConnection {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	index := j.committedIndex(limited) // Without one, the active node is asked.
	grows := index > log.index
	log.index = index
	log.looks++
	stillListed := index > 0 && log.confirmed > 0 && (grows || index == log.confirmed)
	if stillListed && log.looks < looksPerContact && j.server.Forwards(ctx) && clusterPortOf(ctx, own) == nil {
		return nil
	}
	err := j.contact(ctx, own)
	log.confirmed = index
	log.looks = 0
	if err != nil {
		log.confirmed = 0
	}
	return err
}

// committedIndex returns 0 if the local server does not say.
func (j *Joiner) committedIndex(ctx context.Context) uint64 {
	var leader struct {
		Index uint64 `json:"raft_committed_index"`
	}
	_ = j.server.Read(ctx, "sys/leader", nil, &leader)
	return leader.Index
}

// StoresWrite reports whether a write through the local server succeeds, and its Raft log grows. That takes a quorum, and
// on a standby both directions to the active node. The write is a login, or the renewal of a given token.
func (j *Joiner) StoresWrite(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	before := j.committedIndex(ctx)
	if before == 0 || !j.Session.Possible() {
		return false
	}
	fresh := NewSession(j.Session.Given(), j.Session.auth, j.Session.certificate)
	if fresh.Keep(ctx, j.server) != nil {
		return false
	}
	if fresh.LogsIn() {
		_ = j.server.Write(ctx, "auth/token/revoke-self", fresh.Reveal(), struct{}{}, nil) // Otherwise the token expires.
	}
	for range wait.Every(j.Limits.Pace / 4).Attempts(ctx) {
		if j.committedIndex(ctx) > before {
			return true
		}
	}
	return false
}

// clusterPortOf tries the cluster port of the active node.
func clusterPortOf(ctx context.Context, own serverState) error {
	if p := checkClusterPort(ctx, own.leaderCluster); p != nil {
		return failed(p.hint, "%s %s", own.leader, p.text)
	}
	return nil
}
