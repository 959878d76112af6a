package change

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
)

// Firewall keeps the members that a recovery has left out away from the server.
type Firewall interface {
	// Fence closes the Raft port to exactly these addresses.
	Fence([]netip.Addr) error
	// IsPeer reports whether an address may be that of a member.
	IsPeer(netip.Addr) bool
}

const (
	// recordLockPath is locked while the record of recoveries, or the firewall's copy of it, is changed.
	recordLockPath = "/run/hostcheck/recoveries.lock"
	recordLockWait = 20 * time.Second
)

func (n *Node) lockRecord(ctx context.Context) (*os.File, error) {
	lock, err := os.OpenFile(n.path(recordLockPath), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	err = wait.Every(n.Limits.Pace).For(recordLockWait).Retry(context.WithoutCancel(ctx), func() error { return filelock.Try(lock) })
	if err != nil {
		lock.Close()
		return nil, fmt.Errorf("lock %s: %w", recordLockPath, err)
	}
	return lock, nil
}

// recording is the step that adds this node's decision to its record. The firewall follows before the server starts.
func (o *operation) recording(ctx context.Context, decide func(leftout.Record) leftout.Record) step {
	return step{"record the members", func() error {
		lock, err := o.lockRecord(ctx)
		if errors.Is(err, fs.ErrPermission) {
			o.call.Progress("this host's AppArmor profile is too old to record who is left out: keep those members switched off")
			return nil
		}
		if err != nil {
			return err
		}
		defer lock.Close()
		_, err = leftout.Update(o.path(leftout.Path), decide)
		return err
	}}
}

// learn merges another record into this node's, and closes the Raft port accordingly. present are nodes whose addresses
// are current. With an error, it still returns what it knows.
func (n *Node) learn(ctx context.Context, other leftout.Record, present ...raftdata.Peer) (leftout.Record, error) {
	merge := func(own leftout.Record) leftout.Record { return own.Merge(other).Seen(present...) }
	lock, err := n.lockRecord(ctx)
	if err != nil {
		own, _ := leftout.Read(n.path(leftout.Path)) // One error is enough.
		return merge(own), err
	}
	defer lock.Close()
	record, err := leftout.Update(n.path(leftout.Path), merge)
	if len(record) == 0 {
		return nil, err
	}
	fenced, unresolved := record.IPs(ctx, net.DefaultResolver)
	return record, errors.Join(err, unresolved, n.Firewall.Fence(fenced))
}

func ownPeer(j *cluster.Joiner) raftdata.Peer {
	return raftdata.Peer{ID: j.Identity.NodeID, Address: cluster.RaftAddress(j.Identity.ClusterAddr)}
}

// HoldIfLeftOut runs before each start of the server. It closes the Raft port to the members that recoveries have left
// out, and closes the gate if this node is one of them. It reports whether it has closed the gate, also with an error.
func (n *Node) HoldIfLeftOut(ctx context.Context) (bool, error) {
	j, err := n.Joiner()
	if err != nil || n.has(node.HeldPath) {
		return false, nil // The gate is closed anyway.
	}
	isLeftOut, err := n.isLeftOut(ctx, j)
	if !isLeftOut {
		return false, err
	}
	if err := n.mark(node.HeldPath); err != nil {
		return false, err
	}
	return true, err
}

func (n *Node) isLeftOut(ctx context.Context, j *cluster.Joiner) (bool, error) {
	own := ownPeer(j)
	data, unreadable := n.inspect(ctx)
	// The port is closed first, so that it does not depend on any answer. The second call reports a failure.
	known, _ := n.learn(ctx, n.earlierRecord(own.ID, data), own)

	var stored leftout.Record
	var unreachable error
	var exchange sync.WaitGroup
	exchange.Go(func() {
		stored, unreachable = n.exchangeWithBuckets(ctx, known, append([]raftdata.Peer{own}, data.Members...))
	})
	agents := j.Agents(ctx, n.AgentPort, n.Firewall.IsPeer)
	defer agents.Close()
	others := agents.Recoveries(ctx, addresses(data))
	exchange.Wait()

	record, err := n.learn(ctx, others.Merge(stored), own)
	if record.Excludes(own.ID) {
		return true, errors.Join(unreadable, unreachable, err)
	}
	unlisted, unknown := isUnlisted(ctx, j, data, record)
	return unlisted, errors.Join(unreadable, unreachable, err, unknown)
}

// earlierRecord returns the members that this node has left out under a release that kept their ids with the Raft data.
func (n *Node) earlierRecord(own string, data raftdata.State) leftout.Record {
	if n.has(leftout.Path) {
		return nil
	}
	record := leftout.Record{}
	for id := range data.LeftOut {
		if _, parted := data.PartedFrom(id); parted {
			record[id] = leftout.Decision{LeftOut: true, By: own}
		}
	}
	return record
}

// isUnlisted finds a recovery whose record is out of reach, or that the stored data does not record. It reports whether an active
// node lacks this node, and so many others that they could elect a leader of their own.
func isUnlisted(ctx context.Context, j *cluster.Joiner, data raftdata.State, record leftout.Record) (bool, error) {
	if len(data.Members) < 2 {
		return false, nil
	}
	listed, err := j.WentOnWithout(ctx, addresses(data))
	if isSecondCluster := slices.ContainsFunc(listed, record.Excludes); isSecondCluster {
		return false, nil
	}
	return listed != nil && data.Quorum(func(id string) bool { return !slices.Contains(listed, id) }), err
}
