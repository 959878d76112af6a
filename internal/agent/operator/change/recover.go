package change

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
)

func (o *operation) recover(ctx context.Context, p messages.RecoverParameters) (string, error) {
	if p.Action == messages.Discard {
		return o.discard(ctx)
	}
	if o.has(node.ResetPath) {
		return "", o.notHeld()
	}
	switch p.Action {
	case messages.GenerateRoot:
		return o.generateRoot(ctx, p.StopParameters)
	case messages.Release:
		data, _ := o.inspect(ctx) // Data that cannot be read is as the client has seen it.
		if err := o.refuseOutdated(p.Seen, data); err != nil {
			return "", err
		}
		return "started the server with the data that it had", o.steps(o.releasing(), o.starting(ctx))
	}
	j, err := o.Joiner()
	if err != nil {
		return "", refused(err)
	}
	data, unreadable := o.inspect(ctx)
	if err := refuseLeader(ctx, j, data, p.Peers); err != nil {
		return "", err
	}
	if err := o.refuseOutdated(p.Seen, data); err != nil {
		return "", err
	}
	if err := o.checkKeys(ctx); err != nil {
		return "", err
	}
	switch p.Action {
	case messages.Hold:
		return "stopped the server, and closed the gate", o.steps(o.holding(ctx)...)
	case messages.Undo:
		return o.undo(ctx, p, data)
	}
	own := ownPeer(j)
	isOwn := func(peer raftdata.Peer) bool { return peer.ID == own.ID && peer.Address == own.Address }
	switch {
	case unreadable != nil:
		return "", refused(unreadable)
	case data.Last.Index == 0 || data.Removed:
		return "", operator.Errorf(operator.Refused, "recover another member, or restore a backup",
			"this node has no Raft data, or was removed from its cluster")
	case data.NoRoom != "" && !p.NoCopy:
		return "", refused(hints.With(errors.New(data.NoRoom), data.NoRoomHint))
	case !slices.ContainsFunc(p.Peers, isOwn):
		return "", operator.Errorf(operator.Refused, "run the recovery again",
			"the peers do not include this node, which is %s at %s", own.ID, own.Address)
	}
	return o.setPeers(ctx, p, data)
}

// discard deletes the copies, unless an interrupted undo has left the node nothing else.
func (o *operation) discard(ctx context.Context) (string, error) {
	data, unreadable := o.inspect(ctx)
	hasOnlyCopies := len(data.Copies) > 0 && (unreadable != nil || data.Last.Index == 0)
	if hasOnlyCopies && o.has(node.HeldPath) {
		return "", operator.Errorf(operator.Refused, "return to a copy with imagebuild node recover undo first, or reset the node",
			"this node is held, and its copies are its only usable data")
	}
	_, err := o.Data(ctx, raftdata.Request{Step: raftdata.Discard})
	return "deleted the copies of the Raft data", err
}

// refuseLeader returns an error while the cluster has an active node. Another one of the peers may be active already,
// because it was recovered a moment earlier.
func refuseLeader(ctx context.Context, j *cluster.Joiner, data raftdata.State, peers []raftdata.Peer) error {
	active, _ := j.ActiveNode(ctx, addresses(data))
	isPeer := func(p raftdata.Peer) bool { return p.Address == active && p.ID != j.Identity.NodeID }
	if active == "" || slices.ContainsFunc(peers, isPeer) && !j.LocalState(ctx).Condition.Serves() {
		return nil
	}
	return operator.Errorf(operator.Refused, "a cluster with an active node needs no recovery; reset a member that cannot follow it",
		"the cluster has an active node at %s", active)
}

// refuseOutdated returns an error if the node is no longer as the client's plan assumes.
func (o *operation) refuseOutdated(seen *messages.Seen, data raftdata.State) error {
	const hint = "make sure that nobody else is recovering the cluster, and run imagebuild node recover again"
	switch {
	case seen == nil:
	case !seen.HeldAt.Equal(o.heldAt()), seen.Members != nil && !slices.Equal(seen.Members, data.Members):
		return operator.Errorf(operator.Refused, hint, "another recovery has changed this node since the plan was made")
	case seen.Last.Index > 0 && seen.Last != data.Last:
		return operator.Errorf(operator.Refused, hint, "this node's Raft log has changed since the plan was made")
	}
	return nil
}

// holding closes the gate first, so that neither the agent nor a power cut starts the server again.
func (o *operation) holding(ctx context.Context) []step {
	return []step{
		{"close the gate", func() error { return o.mark(node.HeldPath) }},
		{"stop the server", func() error { return o.stop(ctx) }},
	}
}

func (o *operation) releasing() step {
	return step{"open the gate", func() error { return o.remove(node.HeldPath) }}
}

func (o *operation) starting(ctx context.Context) step {
	return step{"start the server", func() error { return o.start(ctx) }}
}

func (o *operation) setPeers(ctx context.Context, p messages.RecoverParameters, data raftdata.State) (string, error) {
	record := o.recording(ctx, func(r leftout.Record) leftout.Record {
		members := data.Members
		// An admin who only reads the copy that a reset has kept must not stop the cluster that has gone on since.
		if isFromBeforeReset := !data.Lists(o.call.Node.NodeID); isFromBeforeReset {
			members = nil
		}
		return r.Recovered(o.call.Node.NodeID, members, p.Peers, time.Now()).Resolved(ctx, net.DefaultResolver)
	})
	var after raftdata.State
	write := step{"recover the Raft data", func() (err error) {
		after, err = o.Data(ctx, raftdata.Request{Step: raftdata.Recover, Peers: p.Peers, NoCopy: p.NoCopy})
		if err == nil && !p.NoCopy {
			kept := after.Copies[len(after.Copies)-1]
			o.call.Progress("kept a copy of the Raft data (%d MiB), which is deleted after 30 days", (kept.Bytes+1<<20-1)>>20)
		}
		return err
	}}
	start, mode := o.starting(ctx), ""
	if p.Action == messages.RecoveryMode {
		mode = " in recovery mode"
		start.do = func() error {
			if err := o.mark(node.RecoveryModePath); err != nil {
				return err
			}
			if err := o.Units.Run(ctx, o.Server.RecoveryUnit()); err != nil {
				return errors.Join(err, o.remove(node.RecoveryModePath))
			}
			return nil
		}
	}
	if err := o.steps(append(o.holding(ctx), record, write, o.releasing(), start)...); err != nil {
		return "", err
	}
	return fmt.Sprintf("wrote peers.json at index %d, and started the server%s", after.Last.Index, mode), nil
}

// undo also works if the data cannot be read, which an interrupted undo can cause. The copies are listed even then.
func (o *operation) undo(ctx context.Context, p messages.RecoverParameters, data raftdata.State) (string, error) {
	chosen, err := data.CopyFor(p.Copy)
	if err != nil {
		return "", refused(err)
	}
	var restored raftdata.State
	restore := step{"restore the copy", func() (err error) {
		restored, err = o.Data(ctx, raftdata.Request{Step: raftdata.Undo, Copy: chosen.Name, NoCopy: p.NoCopy})
		return err
	}}
	record := o.recording(ctx, func(r leftout.Record) leftout.Record {
		return r.Undone(o.call.Node.NodeID, restored.Members, time.Now())
	})
	err = o.steps(append(o.holding(ctx), restore, record, o.releasing(), o.starting(ctx))...)
	return "returned to the copy " + chosen.Name + " of the Raft data", err
}
