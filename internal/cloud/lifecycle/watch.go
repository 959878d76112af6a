package lifecycle

import (
	"context"
	"log/slog"
	"time"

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

// Action is what the cloud will do with the instance.
type Action int

// The actions.
const (
	None      Action = iota
	Restart          // the instance comes back with its data: the node steps down and stays a member
	Terminate        // the node must leave the cluster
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
	Retire    func(ctx context.Context, waiting func(error)) error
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
var DefaultIntervals = Intervals{Poll: 5 * time.Second, Extend: 15 * time.Second, Retire: 10 * time.Second}

type watch struct {
	Options
	status  Status
	handled Notice // identity of the pending notice for which the node has stepped down
}

// Watch polls until the node is retired and the instance released, or the context ends.
func Watch(ctx context.Context, o Options) {
	if o.Intervals == (Intervals{}) {
		o.Intervals = DefaultIntervals
	}
	w := &watch{Options: o}
	for range wait.Every(o.Intervals.Poll).Attempts(ctx) {
		n, err := o.Cloud.Poll(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			w.report(Blind, err.Error())
		case n.Action == Terminate:
			w.terminate(ctx, n)
			return
		case n.Action == Restart && n.identity() != w.handled:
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

// terminate removes the node from the cluster, extends the deadline meanwhile, and releases the instance.
func (w *watch) terminate(ctx context.Context, n Notice) {
	w.report(Leaving, n.Reason)
	waiting := make(chan error, 1)
	done := make(chan struct{})
	go func() {
		defer close(done)
		w.retire(ctx, waiting)
	}()
	extend := time.NewTicker(w.Intervals.Extend)
	defer extend.Stop()
	logged := ""
	for retired := false; !retired; {
		select {
		case <-done:
			retired = true
		case reason := <-waiting:
			w.report(Leaving, n.Reason+"; waiting: "+reason.Error())
		case <-extend.C:
			text := ""
			if err := w.Cloud.Extend(ctx, n); err != nil {
				text = err.Error()
			}
			if text != logged && text != "" {
				w.Log.WarnContext(ctx, "cannot extend the termination deadline", "error", text)
			}
			logged = text
		}
	}
	if ctx.Err() != nil {
		return // The node may still be a member.
	}
	for range wait.Every(w.Intervals.Poll).Attempts(ctx) {
		err := w.Cloud.Release(ctx, n)
		if err == nil {
			w.report(Done, n.Reason)
			return
		}
		w.report(Retired, "cannot release the instance: "+err.Error())
	}
}

// retire retries until the node is removed, or the context ends.
func (w *watch) retire(ctx context.Context, waiting chan error) {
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
			return
		}
		notify(err)
	}
}

// report skips repetitions.
func (w *watch) report(state State, reason string) {
	s := Status{state, reason}
	if s == w.status {
		return
	}
	w.status = s
	w.Report(s)
}
