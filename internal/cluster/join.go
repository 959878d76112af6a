package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/vault"
)

// join makes the local server join the cluster. The server responds when it is done.
func (j *Joiner) join(ctx context.Context, p *pass) (State, error) {
	unlock, err := lock(j.LockPath)
	if err != nil {
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return "", failed("wait until it has finished", "another process is joining this node: it holds %s", j.LockPath)
		}
		return "", failed("check the directory; the agent's unit and its AppArmor profile allow it to write there", "cannot lock: %w", err)
	}
	defer unlock()
	if err := j.notRetired(); err != nil { // since this pass began
		return "", err
	}
	if err := j.admitted(ctx); err != nil {
		return "", err
	}
	if err := j.checkSharesStay(ctx, p); err != nil {
		return "", err
	}
	// Before the request, because its response may be lost.
	if err := ExpectCluster(j.StateDir, j.Identity.NodeID, p.leader.state.clusterID); err != nil {
		return "", failed("check that the data partition has room", "cannot record which cluster this node joins: %w", err)
	}
	limited, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	request := map[string]any{
		"leader_ca_cert": p.leader.ca, // always: without it the server ignores leader_tls_servername
		"retry":          false,
	}
	if err := p.leader.route.addTo(request); err != nil {
		return "", failed("check the TLS material of this node", "cannot read the client certificate: %w", err)
	}
	if p.leader.serverName != "" {
		request["leader_tls_servername"] = p.leader.serverName
	}
	bypassProxy(limited, request)
	if p.nonVoter {
		request["non_voter"] = true
	}
	err = j.server.Write(limited, "sys/storage/raft/join", nil, request, nil)
	if err == nil {
		j.Log.InfoContext(ctx, "the server has joined", "leader", p.leader.address, "non_voter", p.nonVoter)
		if err := j.marks.noteJoined(p.leader.state.clusterID); err != nil {
			j.Log.WarnContext(ctx, "cannot update the mark of this node's reset", "error", err)
		}
		j.challenger = p.leader
		j.followLineage(ctx, cmp.Or(p.leader.state.leaderCluster, p.leader.address)) // before the server can write an audit entry
		j.Session.logInSoon()                                                        // The active node may have refused this address, which does not matter for the local server.
		return Unseal, nil
	}
	refusal := explainJoin(vault.Reason(err))
	p.tries++
	if refusal.Final || p.tries >= joinTries {
		return "", refusal
	}
	// The active node may have failed or changed, or the server has joined and the response was lost: start over.
	j.Log.WarnContext(ctx, "the join failed: trying again", "leader", p.leader.address, "error", refusal.Reason, "try", p.tries)
	j.waiting(refusal)
	if err := wait.Sleep(ctx, wait.Jitter(5*j.Limits.Pace)); err != nil {
		return "", err
	}
	return API, nil
}

// explainJoin turns the server's error of a join into a reason and a hint.
func explainJoin(message string) *Refusal {
	for _, known := range []struct {
		part, reason, hint string
		final              bool
	}{
		{"already has state", "the server has a Raft log without its data: its storage was wiped in part, or it lost power during a join", tornHint, true},
		{"has been removed from the HA cluster", "this node was removed from its cluster", resetHint, true},
		{"incompatible seal types", "the active node has another seal type", "give this node the seal of the cluster in node.hcl", true},
		{"error decrypting challenge", "this node's seal cannot decrypt data of the cluster's seal: it has another key, or no permission to use it", "give this node the key of the cluster's seal", false},
		{"removal of too many servers", "the cluster has dead peers at this node's address, and removing them would break its quorum", "remove the dead peers yourself: sys/storage/raft/remove-peer", true},
		{"duplicate address", "the cluster has another member at this node's address", "remove that peer if its node no longer exists", true},
		{"non-voting nodes not allowed", "this server does not support non-voters", "the image's baseline names another product than the one that runs", true},
	} {
		if strings.Contains(message, known.part) {
			return &Refusal{Kind: ByJoin, Final: known.final, Reason: known.reason + " (" + message + ")", hint: known.hint}
		}
	}
	return failed("", "the server could not join: %s", message)
}

// unsealPaces is how many paces an auto-unseal may take after the start of a server, which tries every five seconds: ten seconds on a node.
const unsealPaces = 50

// unseal waits for auto-unseal, or for key holders.
func (j *Joiner) unseal(ctx context.Context, p *pass) (State, error) {
	lost, began := false, time.Now()
	// Frequent requests are cheap, and auto-unseal is tried every five seconds only.
	err := until(ctx, j.Limits.Unseal, j.Limits.Pace/2, j.Limits.Pace, func(ctx context.Context) (bool, error) {
		own, err := readState(ctx, j.server)
		switch {
		case err != nil:
			err = failed(serverLogHint, "the local server stopped responding: %s", vault.Reason(err))
		case own.removed && !p.staleRemoval:
			err = j.removed(ctx, p, own)
			return err != nil, err
		case own.sealed && own.refusesShares():
			return true, refuse(resetHint, "the server has taken itself for removed while it joined (%s), and accepts no key share until the node is reset", slowReplay)
		case !own.initialized && (p.own.initialized || own.seal == "shamir" || own.sealed):
			// It was restarted before it had stored the join.
			lost = true
			return true, nil
		case own.initialized && !own.sealed:
			p.own = own
			j.challenger = nil
			return true, nil
		case j.awaitsKeyHolders(own) != nil:
			err = j.awaitsKeyHolders(own)
			_ = wait.Sleep(ctx, wait.Jitter(10*j.Limits.Pace)) // the server asks both key services for each status
		case own.seal == "shamir" && j.hasLostChallenge(ctx, own):
			err = j.restartForChallenge(ctx)
		case own.seal == "shamir":
			err = failed("unseal this node with the cluster's unseal keys: imagebuild unseal", "the server is sealed and waits for its key holders")
			pause := patience(time.Since(began), 0, 10*j.Limits.Pace) // People may take hours, and a new server logs each request.
			_ = wait.Sleep(ctx, wait.Jitter(pause))
		case j.mayRestart(own) && time.Since(began) > unsealPaces*j.Limits.Pace:
			j.restarted = true
			j.Log.WarnContext(ctx, "restarting the server: it sealed itself because it seemed to be removed, and auto-unseal runs at its start only", "issue", slowReplay)
			err = j.Restart(ctx)
		case own.reportsRemoved:
			err = failed("restart the server: imagebuild node restart", "the server sealed itself because it seemed to be removed, and auto-unseal (%s) runs at its start only", own.seal)
		default:
			err = failed("check that this node reaches the seal's key service and has permission to use the key; imagebuild node logs, or journalctl, shows the server's log", "the server is sealed (%s)", own.seal)
		}
		j.waiting(err)
		return false, err
	})
	if err == nil && lost {
		if err := wait.Sleep(ctx, wait.Jitter(j.Limits.Pace)); err != nil {
			return "", err
		}
		p.tries++
		if p.tries >= joinTries {
			return "", failed("imagebuild node logs, or journalctl, shows the server's log", "the server joined %d times, and was restarted each time before it had stored the join", p.tries)
		}
		return API, nil
	}
	return Listed, err
}

// lock keeps other processes of this node from joining at the same time.
func lock(path string) (unlock func(), err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := filelock.Try(f); err != nil {
		f.Close()
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return func() { filelock.Release(f) }, nil
}
