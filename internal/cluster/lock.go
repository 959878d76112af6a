package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/vault"
)

// One node at a time leaves a cluster. The retirement lock is a key of the cluster itself, in a KV engine of version 2 for nothing else, whose
// check-and-set decides between two nodes that write at once.
//
//   - The holder is written with the version that was read. The second of two writes fails, and its node reads again.
//   - The lock is free if it has no holder, if its holder is no longer a member, and if it has not been written for Limits.Lock, since
//     its holder has failed then. No clocks are compared: a waiting node counts from when it first saw the version, and the holder from before its write.
//   - The holder writes once more before it removes itself. That fails if the lock expired and another node has taken it.

// RetireLockPath is the lock's key, as in the policy of docs/node-config.md.
const RetireLockPath = "strongroom/data/retire"

const lockHint = "enable the engine, vault secrets enable -path=strongroom -version=2 kv, and give the agents' token the policy of docs/node-config.md (docs/cluster.md)"

// retireLock is the lock as this node has seen it.
type retireLock struct {
	holder  string // node id; empty: none
	version int    // 0: it was never written
	since   time.Time
}

// lockResponse is that of a KV engine, to a read and to a write.
type lockResponse struct {
	Data struct {
		Version int `json:"version"` // after a write
		Data    struct {
			Holder string `json:"holder"`
		} `json:"data"`
		Metadata struct {
			Version int `json:"version"`
		} `json:"metadata"`
	} `json:"data"`
}

// readLock reads the lock. Its time stays that of before while the version does.
func (j *Joiner) readLock(ctx context.Context, before retireLock) (retireLock, error) {
	var response lockResponse
	err := forwarded(ctx, j.Limits.Pace, func(ctx context.Context) error {
		response = lockResponse{}
		return j.server.Read(ctx, RetireLockPath, j.Session.Reveal(), &response)
	})
	switch {
	case vault.IsNotFound(err):
		return retireLock{since: time.Now()}, nil
	case err != nil:
		return retireLock{}, failed(lockHint, "cannot read the lock %s: %s", RetireLockPath, vault.Reason(err))
	}
	seen := retireLock{holder: response.Data.Data.Holder, version: response.Data.Metadata.Version, since: time.Now()}
	if seen.version == before.version && !before.since.IsZero() {
		seen.since = before.since
	}
	return seen, nil
}

// writeLock writes a holder over the version that was seen.
func (j *Joiner) writeLock(ctx context.Context, over retireLock, holder string) (retireLock, error) {
	var response lockResponse
	request := map[string]any{"options": map[string]int{"cas": over.version}, "data": map[string]string{"holder": holder}}
	sent := time.Now()
	err := forwarded(ctx, j.Limits.Pace, func(ctx context.Context) error {
		sent = time.Now()
		return j.server.Write(ctx, RetireLockPath, j.Session.Reveal(), request, &response)
	})
	switch {
	case err != nil && strings.Contains(vault.Reason(err), "check-and-set parameter did not match"):
		return retireLock{}, j.locked("another node took the lock first")
	case err != nil:
		return retireLock{}, failed(lockHint, "cannot write the lock %s: %s", RetireLockPath, vault.Reason(err))
	}
	if holder != "" {
		j.awaitLock(ctx, response.Data.Version)
	}
	return retireLock{holder: holder, version: response.Data.Version, since: sent}, nil
}

// awaitLock waits until the local server has a version of the lock. A standby of OpenBao that answers reads compares the version of a write with
// its own copy before it forwards the write, and would refuse the holder's next one. If the wait fails, that write tells.
func (j *Joiner) awaitLock(ctx context.Context, version int) {
	_ = until(ctx, queryTimeout, j.Limits.Pace, j.Limits.Pace, func(ctx context.Context) (bool, error) {
		seen, err := j.readLock(ctx, retireLock{})
		return err != nil || seen.version >= version, nil
	})
}

// takeLock tries once. seen is the lock at the last attempt, and is updated.
func (j *Joiner) takeLock(ctx context.Context, seen *retireLock, members []vault.RaftServer) (retireLock, error) {
	now, err := j.readLock(ctx, *seen)
	if err != nil {
		return retireLock{}, err
	}
	*seen = now
	isMember := slices.ContainsFunc(members, func(m vault.RaftServer) bool { return m.ID == now.holder })
	if now.holder != "" && now.holder != j.Identity.NodeID && isMember && time.Since(now.since) < j.Limits.Lock {
		return retireLock{}, j.locked(now.holder + " is leaving")
	}
	return j.writeLock(ctx, now, j.Identity.NodeID)
}

// releaseLock lets the next node leave at once. Otherwise the lock expires.
func (j *Joiner) releaseLock(ctx context.Context, held retireLock) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout)
	defer cancel()
	if _, err := j.writeLock(ctx, held, ""); err != nil {
		j.Log.WarnContext(ctx, "cannot release the retirement lock: it expires by itself", "error", err)
	}
}

func (j *Joiner) locked(reason string) *Refusal {
	return &Refusal{Kind: ByLock, Reason: "one node at a time leaves the cluster: " + reason,
		hint: fmt.Sprintf("wait until that node has left, or %s after it stopped renewing the lock", j.Limits.Lock)}
}

// checkQuorum lists the members, and returns a refusal if the cluster cannot lose this node now.
func (j *Joiner) checkQuorum(ctx context.Context) (members []vault.RaftServer, refusal *Refusal, err error) {
	if err := forwarded(ctx, j.Limits.Pace, func(ctx context.Context) (err error) {
		members, err = j.server.RaftConfiguration(ctx, j.Session.Reveal())
		return err
	}); err != nil {
		return nil, nil, failed(tokenHint(err), "cannot list the members: %s", vault.Reason(err))
	}
	var state vault.AutopilotState
	if err := forwarded(ctx, j.Limits.Pace, func(ctx context.Context) (err error) {
		state, err = j.server.AutopilotState(ctx, j.Session.Reveal())
		return err
	}); err != nil {
		return nil, nil, failed(tokenHint(err), "cannot read the state of autopilot: %s", vault.Reason(err))
	}
	voters := map[string]bool{}
	for _, m := range members {
		if m.Voter {
			voters[m.ID] = state.Servers[m.ID].Healthy
		}
	}
	if err := CheckQuorum(j.Identity.NodeID, true, voters, state.FailureTolerance); err != nil {
		refusal = &Refusal{Kind: ByQuorum, Final: true, Reason: err.Error(), hint: "add another voter first, or use --risk-quorum"}
	}
	return members, refusal, nil
}

// stepDownOnce steps down if this node is active.
func (j *Joiner) stepDownOnce(ctx context.Context, members []vault.RaftServer, done func(string)) (stepped bool, err error) {
	own, err := readState(ctx, j.server)
	if err != nil || !own.active || len(members) < 2 {
		return false, nil //nolint:nilerr // the next request fails as well
	}
	did, err := j.stepDown(ctx)
	if err != nil {
		return false, err
	}
	done(did)
	return true, nil
}

// removeSelf removes this node's peer, and returns when its own server reports it.
func (j *Joiner) removeSelf(ctx context.Context) error {
	failure := forwarded(ctx, j.Limits.Pace, func(ctx context.Context) error {
		return j.server.Write(ctx, "sys/storage/raft/remove-peer", j.Session.Reveal(), map[string]string{"server_id": j.Identity.NodeID}, nil)
	})
	// The response may be lost, since the server that forwards it is the one that is removed: its state decides.
	err := until(ctx, removedTimeout, j.Limits.Pace, j.Limits.Pace, func(ctx context.Context) (bool, error) {
		now, err := readState(ctx, j.server)
		if err != nil {
			return false, err
		}
		return now.removed || failure == nil && (now.sealed || !j.lists(ctx)), nil
	})
	if err == nil {
		return nil
	}
	if failure != nil {
		err = failure
	}
	return failed("try again; the node is not marked as retired", "cannot remove this node's peer: %s", vault.Reason(err))
}
