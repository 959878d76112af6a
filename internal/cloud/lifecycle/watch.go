package lifecycle

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

// Cloud is the cloud that this instance runs in. Its methods are not safe for concurrent use.
type Cloud interface {
	// Poll returns the pending notice.
	Poll(ctx context.Context) (Notice, error)
	// Extend asks for more time before the termination. It does nothing where the cloud has no such request.
	Extend(ctx context.Context, n Notice) error
	// Release lets the cloud terminate the instance. It is idempotent.
	Release(ctx context.Context, n Notice) error
}

// ErrNotWaiting is the answer of a cloud that does not wait for this instance. It may begin to wait later.
var ErrNotWaiting = errors.New("the group is not waiting for this instance")

// ErrDelayUseless marks an error of [Options.Retire] after which the deadline is not extended, because the cluster works
// without this node. The instance is not released either, so a group that retains such instances keeps it.
var ErrDelayUseless = errors.New("the cluster works without this node")

// Action is what the cloud will do with the instance.
type Action int

// The actions.
const (
	None      Action = iota
	Restart          // the instance comes back with its data: the node steps down and stays a member
	Terminate        // the node must leave the cluster
	Park             // the instance goes into a pool: a member must leave the cluster
)

// Notice announces an action.
type Notice struct {
	Action Action
	Reason string // "EC2 Auto Scaling terminates this instance"; empty with None
	ID     string // of the event, where there is one
}

// identity tells notices apart. The reason does not: it has the expected time, which can change.
func (n Notice) identity() Notice { return Notice{Action: n.Action, ID: n.ID} }

// State is the progress of the retirement.
type State string

// The states.
const (
	Watching State = "watching" // no termination is announced
	Blind    State = "blind"    // the cloud cannot be polled
	Leaving  State = "leaving"  // the node is being removed from the cluster, or waits for that
	Retired  State = "retired"  // the node is removed, and the cloud has not been told yet
	Done     State = "done"     // the cloud may terminate the instance
)

// States are all of them.
var States = []State{Watching, Blind, Leaving, Retired, Done}

// Status is the state with its reason.
type Status struct {
	State  State
	Reason string // one sentence; may be empty
}

// Options of a watch.
type Options struct {
	Cloud Cloud
	// Leave steps down and returns what it did.
	Leave func(context.Context) (string, error)
	// Retire removes the node from the cluster. It calls waiting with the reason while that is not possible.
	Retire func(ctx context.Context, waiting func(error)) error
	// HasJoined is as in [Node]. Only a cloud that has pools needs it.
	HasJoined func() bool
	Report    func(Status)
	Log       *slog.Logger
	Intervals Intervals // zero: DefaultIntervals
}

// Intervals are the times between two calls.
type Intervals struct {
	Poll   time.Duration
	Extend time.Duration // AWS grants at least thirty seconds
	Retire time.Duration
}

// DefaultIntervals are those of a node.
var DefaultIntervals = Intervals{Poll: 2 * time.Second, Extend: 15 * time.Second, Retire: 5 * time.Second}

// longestDrain is how long a group usually takes at most until it waits: AWS drains an instance for five minutes by default.
const longestDrain = 10 * time.Minute

type watch struct {
	Options
	status  Status
	handled Notice // identity of the pending notice for which the node has stepped down, or left
	logged  string // the last error of an extension
}

// Watch polls until the node is retired and the instance released for its termination, or the context ends.
func Watch(ctx context.Context, o Options) {
	if o.Intervals == (Intervals{}) {
		o.Intervals = DefaultIntervals
	}
	w := &watch{Options: o}
	for range wait.Every(o.Intervals.Poll).Attempts(ctx) {
		n, err := o.Cloud.Poll(ctx)
		isNew := n.identity() != w.handled
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			w.report(Blind, describe(err))
		case n.Action == Terminate:
			if w.leave(ctx, n) {
				return
			}
		case n.Action == Park && isNew && w.HasJoined():
			if w.leave(ctx, n) {
				w.handled = n.identity()
			}
		case n.Action == Park && !isNew:
			w.report(Done, n.Reason)
		case n.Action == Restart && isNew:
			w.report(Watching, n.Reason)
			w.stepDown(ctx, n)
		default:
			w.report(Watching, n.Reason)
			if n.Action == None {
				w.handled = Notice{}
			}
		}
	}
}

// stepDown is repeated with the next poll if it fails.
func (w *watch) stepDown(ctx context.Context, n Notice) {
	did, err := w.Leave(ctx)
	if err != nil {
		w.Log.WarnContext(ctx, "cannot step down before the restart of this instance", "reason", n.Reason, "error", err)
		return
	}
	w.handled = n.identity()
	w.Log.InfoContext(ctx, "this instance restarts soon", "reason", n.Reason, "did", did)
}

// leave removes the node from the cluster, and reports whether it has released the instance. It gives up if the cloud
// withdraws the notice.
func (w *watch) leave(ctx context.Context, n Notice) bool {
	w.report(Leaving, n.Reason)
	return w.remove(ctx, n) && w.release(ctx, n)
}

// remove extends the deadline until the node is removed, and reports whether it is.
func (w *watch) remove(ctx context.Context, n Notice) bool {
	retiring, stop := context.WithCancel(ctx)
	defer stop()
	waiting := make(chan error, 1)
	done := make(chan bool)
	var delayUseless atomic.Bool
	go func() { done <- w.retire(retiring, waiting, &delayUseless) }()
	extend := time.NewTicker(w.Intervals.Extend)
	defer extend.Stop()
	poll := time.NewTicker(w.Intervals.Poll)
	defer poll.Stop()
	for {
		select {
		case removed := <-done:
			return removed && ctx.Err() == nil
		case reason := <-waiting:
			w.report(Leaving, n.Reason+"; waiting: "+describe(reason))
		case <-poll.C:
			if w.isWithdrawn(ctx) {
				stop()
			}
		case <-extend.C:
			if !delayUseless.Load() {
				w.extend(ctx, n)
			}
		}
	}
}

// isWithdrawn reports whether the cloud says that the instance stays after all.
func (w *watch) isWithdrawn(ctx context.Context) bool {
	n, err := w.Cloud.Poll(ctx)
	return err == nil && n.Action != Terminate && n.Action != Park
}

// extend logs each error once. It is normal that the group does not wait: it drains the instance first, or has retained it.
func (w *watch) extend(ctx context.Context, n Notice) {
	err := w.Cloud.Extend(ctx, n)
	if err == nil || errors.Is(err, ErrNotWaiting) {
		w.logged = ""
		return
	}
	if err.Error() != w.logged {
		w.logged = err.Error()
		w.Log.WarnContext(ctx, "cannot extend the termination deadline", "error", err)
	}
}

// release tries until the cloud accepts, and reports whether it has.
func (w *watch) release(ctx context.Context, n Notice) bool {
	began := time.Now()
	for range wait.Backoff(w.Intervals.Poll, 2*w.Intervals.Extend, 1.1).Attempts(ctx) {
		err := w.Cloud.Release(ctx, n)
		switch {
		case err == nil:
			w.report(Done, n.Reason)
			return true
		case errors.Is(err, ErrNotWaiting) && time.Since(began) < longestDrain:
			w.report(Retired, n.Reason+"; the group is not waiting for it yet")
		default:
			w.report(Retired, "cannot release the instance: "+describe(err))
		}
	}
	return false
}

// retire retries until the context ends, and reports whether the node is removed.
func (w *watch) retire(ctx context.Context, waiting chan error, delayUseless *atomic.Bool) bool {
	// The channel keeps the latest reason only.
	notify := func(reason error) {
		select {
		case <-waiting:
		default:
		}
		waiting <- reason
	}
	for range wait.Every(w.Intervals.Retire).Attempts(ctx) {
		err := w.Retire(ctx, notify)
		if err == nil {
			return true
		}
		delayUseless.Store(errors.Is(err, ErrDelayUseless))
		notify(err)
	}
	return false
}

// describe returns an error with its hints on one line.
func describe(err error) string { return strings.TrimSuffix(hints.Line(err)+"; "+hints.Of(err), "; ") }

// report skips repetitions.
func (w *watch) report(state State, reason string) {
	s := Status{state, reason}
	if s == w.status {
		return
	}
	w.status = s
	w.Report(s)
}
