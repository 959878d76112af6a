package change

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
)

const (
	// ExchangeInterval is the pause between two exchanges.
	ExchangeInterval = 5 * time.Second
	// searchInterval is how often the hosts of the join block are looked up, which may ask a cloud.
	searchInterval = 5 * time.Minute
)

// RecoveryWatch does in the agent what [Node.HoldIfLeftOut] does before a start. It passes the record of recoveries on
// to later members, and stops a member that has started, or was cut off, while nobody could tell it about a recovery.
type RecoveryWatch struct {
	Node *Node
	// Members returns the hosts of the members that the agent has last seen.
	Members func() []string
	Log     *slog.Logger

	agents   *cluster.Agents
	own      raftdata.Peer
	searched time.Time
}

// Run exchanges records until the context ends. Without the operator's API there are no recoveries, so it rests then.
func (w *RecoveryWatch) Run(ctx context.Context) {
	var logged string
	for range wait.Every(ExchangeInterval).Attempts(ctx) {
		if !w.Node.has(filepath.Join(node.OperatorDirectory, node.OperatorSettingsFile)) {
			continue
		}
		err := w.Exchange(ctx)
		if err != nil && err.Error() != logged {
			w.Log.Error("cannot apply the record of recoveries", "error", err)
		}
		logged = fmt.Sprint(err)
	}
}

// Exchange asks the other agents for their records once, and acts on the result.
func (w *RecoveryWatch) Exchange(ctx context.Context) error {
	if !w.search(ctx) {
		return nil
	}
	n := w.Node
	known, _ := leftout.Read(n.path(leftout.Path)) // learn reports a failure.
	others := w.agents.Recoveries(ctx, append(w.Members(), known.Addresses()...))
	record, err := n.learn(ctx, others, w.own)
	if record.Excludes(w.own.ID) {
		return errors.Join(err, w.hold(ctx, record))
	}
	if !w.agents.AnyListens(ctx, record.Addresses()) {
		return err
	}
	// A successor whose agent cannot be reached shows in the Raft configuration.
	data, unreadable := n.inspect(ctx)
	_, err = n.learn(ctx, others, data.Members...)
	return errors.Join(unreadable, err)
}

// search reports whether there is anybody to ask.
func (w *RecoveryWatch) search(ctx context.Context) bool {
	if time.Since(w.searched) < searchInterval {
		return true
	}
	j, unconfigured := w.Node.Joiner()
	if unconfigured != nil {
		return false
	}
	if w.agents != nil {
		w.agents.Close()
	}
	w.agents = j.Agents(ctx, w.Node.AgentPort, w.Node.Firewall.IsPeer)
	w.own = ownPeer(j)
	w.searched = time.Now()
	return true
}

// hold closes the gate, and stops the server without regard to its quorum, which is that of a second cluster.
func (w *RecoveryWatch) hold(ctx context.Context, record leftout.Record) error {
	n := w.Node
	running, err := n.Units.Running(ctx, n.Server.Unit)
	if err == nil && !running && n.has(node.HeldPath) {
		return nil
	}
	isLeftOut, err := w.closeGate(record)
	if !isLeftOut {
		return err
	}
	// A leader without its followers takes long to stop, and the admin's reset must not be refused meanwhile.
	return errors.Join(err, n.Units.Stop(ctx, n.Server.Unit))
}

// closeGate decides again under the lock, because an operation may have reset this node or recovered the cluster from it.
func (w *RecoveryWatch) closeGate(record leftout.Record) (isLeftOut bool, _ error) {
	n := w.Node
	lock, err := n.lock()
	if err != nil {
		return false, err
	}
	defer filelock.Release(lock)
	j, err := n.Joiner()
	if err != nil {
		return false, err
	}
	stored, _ := leftout.Read(n.path(leftout.Path)) // learn has reported a failure.
	if n.has(node.ResetPath) || !record.Merge(stored).Excludes(j.Identity.NodeID) {
		return false, nil
	}
	if n.has(node.HeldPath) {
		return true, nil
	}
	w.Log.Warn("a recovery has left this node out: keeping its server down", "recovered_node", record[j.Identity.NodeID].By)
	return true, n.mark(node.HeldPath)
}
