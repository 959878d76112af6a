// Package change executes the operations of the operator's API that change a node. It runs in
// hostcheck-operator-control@.service, which controls other units but cannot read the server's data or keys.
//
// Each operation is ordered so that a power cut leaves a node that starts, or that can be asked again. Before the Raft
// data is touched, a mark closes the gate. docs/concepts/security-model.md#the-operators-api describes the operations.
package change

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
)

// Units is the service manager.
type Units interface {
	// Run starts a unit, waits until its start has ended, and returns an error if it has failed.
	Run(ctx context.Context, unit string) error
	// Stop stops a unit, and waits until it has stopped.
	Stop(ctx context.Context, unit string) error
	// Restart restarts a unit if it is running, and does not wait.
	Restart(ctx context.Context, unit string) error
	// Reload has a running server read its certificate again.
	Reload(ctx context.Context, unit string) error
	// Running reports whether a unit has a process.
	Running(ctx context.Context, unit string) (bool, error)
	// Reboot begins a reboot of the machine.
	Reboot(ctx context.Context) error
}

// The units that operations use, apart from the server's.
const (
	agentUnit     = "hostcheck.service"
	configureUnit = "hostcheck-configure.service"
	snapshotUnit  = "hostcheck-snapshot.service"
	shipUnit      = "strongroom-ship.service"
)

// lockPath is locked by each operation that stops the server or writes the idle slot.
const lockPath = "/run/hostcheck/operation.lock"

// Limits are the timeouts of the operations.
type Limits struct {
	Quorum time.Duration // until the cluster can lose this node
	Back   time.Duration // until a server that has started serves again
	Settle time.Duration // for which a server must go on serving after a reload, if it was not restarted and stores no write
	Proof  time.Duration // until the client of a reload has delivered its verdict
	Pace   time.Duration // between two looks at the server
}

// DefaultLimits are those of a node. A standby needs ten seconds to notice that it has lost the active node.
var DefaultLimits = Limits{Quorum: time.Minute, Back: 2 * time.Minute, Settle: 12 * time.Second, Proof: time.Minute,
	Pace: 200 * time.Millisecond}

// Node is the node that is changed.
type Node struct {
	Root   string // "/" on a node
	Server server.Product
	Units  Units
	Data   func(context.Context, raftdata.Request) (raftdata.State, error)
	// Joiner returns a joiner for the current configuration, or an error if the node is not configured.
	Joiner func() (*cluster.Joiner, error)
	// Connect opens a new connection; nil: [link.Connect].
	Connect func(context.Context, link.Endpoint) link.Link
	// Firewall and AgentPort are only for [Node.HoldIfLeftOut] and [RecoveryWatch].
	Firewall  Firewall
	AgentPort string
	// Buckets is only for [Node.HoldIfLeftOut], and may be nil. A running member never stops because of a bucket's content.
	Buckets Buckets
	Limits  Limits
	// Reached is called between two changes. An error ends the operation there, like a power cut. It is nil outside
	// tests.
	Reached func(point string) error
}

// Handlers returns the handlers of the worker "control".
func (n *Node) Handlers() worker.Handlers {
	return worker.Handlers{
		operator.Survey:   worker.Handle(n.survey),
		operator.Snapshot: worker.Handle(n.snapshot),
		operator.Restart:  worker.Handle(exclusive(n, (*operation).restart)),
		operator.Reboot:   worker.Handle(exclusive(n, (*operation).reboot)),
		operator.Reload:   worker.Handle(exclusive(n, (*operation).reload)),
		operator.Connect:  worker.Handle(n.connectToMember),
		operator.Confirm:  worker.Handle(n.confirm),
		operator.Recover:  worker.Handle(exclusive(n, (*operation).recover)),
		operator.Reset:    worker.Handle(exclusive(n, (*operation).reset)),
		operator.Stop:     worker.Handle(exclusive(n, (*operation).stopForGood)),
		operator.Upgrade:  worker.Handle(n.upgradeOrCancel),

		operator.ExpectInit:         worker.Handle(n.expectInit),
		operator.RequestCertificate: worker.Handle(n.requestCertificate),
		operator.InstallCertificate: worker.Handle(exclusive(n, (*operation).installCertificate)),
		operator.RenewCertificate:   worker.Handle(exclusive(n, (*operation).renewCertificate)),
	}
}

// operation is one running operation.
type operation struct {
	*Node
	call *worker.Call
}

// exclusive makes a handler that runs while no other one changes the node. run returns a summary of what it has done.
func exclusive[P any](n *Node, run func(*operation, context.Context, P) (string, error),
) func(context.Context, *worker.Call, P) (messages.Outcome, error) {
	return func(ctx context.Context, call *worker.Call, parameters P) (messages.Outcome, error) {
		lock, err := n.lock()
		if err != nil {
			return messages.Outcome{}, err
		}
		defer filelock.Release(lock)
		summary, err := run(&operation{n, call}, ctx, parameters)
		if err != nil {
			return messages.Outcome{}, err
		}
		outcome := messages.Outcome{NodeID: call.Node.NodeID, Condition: n.look(ctx).Condition, Summary: summary, HeldAt: n.heldAt()}
		if j, err := n.Joiner(); err == nil {
			outcome.NodeID = j.Identity.NodeID // a reset changes it
		}
		return outcome, nil
	}
}

// lock keeps other operations from changing the node until the file is given to [filelock.Release].
func (n *Node) lock() (*os.File, error) {
	lock, err := os.OpenFile(n.path(lockPath), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if filelock.Try(lock) != nil {
		lock.Close()
		return nil, n.busy()
	}
	if err := lock.Truncate(0); err != nil { // The notes are about the previous holder.
		filelock.Release(lock)
		return nil, err
	}
	return lock, nil
}

func (n *Node) survey(ctx context.Context, call *worker.Call, p messages.SurveyParameters) (messages.Survey, error) {
	own := n.look(ctx)
	s := messages.Survey{Node: call.Node, Condition: own.Condition, Seal: own.Seal, Notices: node.Notices(n.Root),
		Held: n.has(node.HeldPath), HeldAt: n.heldAt(), Resetting: n.has(node.ResetPath)}
	j, unconfigured := n.Joiner()
	if unconfigured == nil {
		s.Cluster = j.Identity.ClusterName
		s.Address = cluster.RaftAddress(j.Identity.ClusterAddr)
		s.Joins = cluster.Wanted(j.Identity)
		s.APIAddr = j.Identity.APIAddr
		s.ConfigDigest = j.Identity.ConfigDigest
	}
	s.SealHeld = n.isSealHeld()
	s.LostByStop = own.LostByStop
	s.Credentials = new(credential.ReadState(n.Root))
	var err error
	if s.Slots, err = worker.SlotsAt(n.Root); err != nil {
		s.SlotsProblem = hints.Render(err)
	}
	if !p.Raft {
		return s, nil
	}
	if s.Raft, err = n.inspect(ctx); err != nil {
		s.Problem = hints.Render(err)
	}
	if read, err := n.Data(ctx, raftdata.Request{Step: raftdata.ReadKeys}); err == nil {
		s.Keys = read.Keys
	}
	if unconfigured == nil {
		s.Leader, s.Running = j.ActiveNode(ctx, addresses(s.Raft))
	}
	return s, nil
}

func (n *Node) look(ctx context.Context) cluster.LocalState {
	j, err := n.Joiner()
	if err != nil {
		return cluster.LocalState{Condition: cluster.Down}
	}
	return j.LocalState(ctx)
}

func (n *Node) inspect(ctx context.Context) (raftdata.State, error) {
	return n.Data(ctx, raftdata.Request{Step: raftdata.Inspect})
}

func addresses(s raftdata.State) (out []string) {
	for _, p := range s.Members {
		out = append(out, p.Address)
	}
	return out
}

func (n *Node) path(p string) string { return filepath.Join(n.Root, p) }

func (n *Node) has(mark string) bool {
	_, err := os.Lstat(n.path(mark))
	return err == nil
}

// heldAt returns when a recovery has last held the node, or zero.
func (n *Node) heldAt() time.Time {
	info, err := os.Lstat(n.path(node.HeldPath))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// mark creates an empty file that survives a power cut, or updates its time.
func (n *Node) mark(path string) error {
	if err := os.WriteFile(n.path(path), nil, 0o644); err != nil {
		return fmt.Errorf("cannot mark the node: %w", err)
	}
	// The file system's own clock is too coarse to tell two marks apart.
	if err := os.Chtimes(n.path(path), time.Time{}, time.Now()); err != nil {
		return fmt.Errorf("cannot mark the node: %w", err)
	}
	return atomicfile.SyncDirectory(filepath.Dir(n.path(path)))
}

// remove deletes files and directories, if they exist.
func (n *Node) remove(paths ...string) error {
	for _, path := range paths {
		err := os.RemoveAll(n.path(path))
		if err == nil {
			err = atomicfile.SyncDirectory(filepath.Dir(n.path(path)))
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// step is one change.
type step struct {
	name string
	do   func() error
}

// steps makes changes in order, until one fails.
func (n *Node) steps(steps ...step) error {
	for _, s := range steps {
		if err := s.do(); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		if n.Reached != nil {
			if err := n.Reached(s.name); err != nil {
				return err
			}
		}
	}
	return nil
}

// adminOnly refuses a parameter that the operation's own role does not allow.
func (o *operation) adminOnly(what string) error {
	if o.call.Client.Role.Includes(operator.Admin) {
		return nil
	}
	return operator.Errorf(operator.Forbidden, "use a certificate with the role admin",
		"only an admin may %s, and the certificate of %q has the role %s", what, o.call.Client.Name, o.call.Client.Role)
}

// refused marks an error as one after which nothing has changed.
func refused(err error) error {
	e := operator.ErrorOf(err)
	if e.Code == operator.Failed {
		e.Code = operator.Refused
	}
	return e
}
