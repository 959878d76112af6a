package agent

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// gateUnit is the unit of the gate.
const gateUnit = "hostcheck-gate.service"

// tick verifies the node once, acts on the result, and returns when to do so again.
//
// The gate is open if its unit can run, its last run did not fail, and its report finds the host safe. A verification by the agent
// never opens it: it is only a reason to have systemd run the gate again.
func (a *Agent) tick(ctx context.Context) time.Duration {
	gate, gateErr := a.Units.State(ctx, gateUnit)
	server, serverErr := a.Units.State(ctx, a.Server.Unit)
	for _, err := range []error{gateErr, serverErr} {
		if err != nil {
			a.Log.ErrorContext(ctx, "cannot query systemd", "error", err)
		}
	}
	if serverErr == nil {
		a.noteServerStart(server)
	}
	last, fresh, err := a.gate.read()
	if err != nil {
		a.Log.ErrorContext(ctx, "cannot read the gate's report", "error", err)
	}
	open := gateErr == nil && gate.runnable() && gate.Active != "failed" && safe(last)
	stopped := a.stoppedForDrift() && !(serverErr == nil && server.running())
	open = open && !stopped
	a.Exporter.SetGate(open)
	if fresh && last != nil {
		a.Exporter.SetGateReport(last)
		a.Journal.SetReported(last) // the gate has written it to the journal itself
	}

	// A second verification beside the gate's could make the gate miss its deadline on a slow machine.
	gateRuns := gate.Active == "activating"
	switch {
	case serverErr == nil && server.running():
		a.enter(running)
		a.exportBoot(ctx)
		stage := a.stage(ctx)
		if a.rests(stage, server) {
			return a.Interval
		}
		began := time.Now()
		d := a.verify(ctx, stage)
		took := time.Since(began)
		a.stopOnDrift(ctx, d)
		if safe(d) && open {
			a.startJoining(ctx) // it recognizes a member, and refuses a new join unless the whole report passes
		}
		passes := d != nil && d.Verdict == check.Pass
		if passes && !a.passed && a.joiner != nil {
			a.joiner.Retry()
		}
		a.passed = passes
		if passes && open {
			a.steady = newSteady(stage, server, took)
		}
		if !safe(d) && a.settling() {
			return settleInterval // memory is not locked yet, a port is not open yet
		}
		return a.Interval
	case stopped:
		a.enter(closed)
		a.verify(ctx, control.StageBoot)
		return a.Interval // until this node reboots
	case open:
		a.enter(opened)
		if a.settling() || gateRuns {
			return startInterval
		}
		a.verify(ctx, control.StageBoot)
		return a.Interval // an operator has stopped the server, or it crashes: systemd handles both
	}
	a.enter(closed)
	a.retryFailed(ctx)
	if gateRuns {
		return startInterval
	}
	if fresh && last != nil {
		return a.Interval // the gate has just run
	}
	if !safe(a.verify(ctx, control.StageBoot)) {
		return a.Interval
	}
	return a.open(ctx, gate, server)
}

// noteServerStart ends what the agent knows of the previous server.
func (a *Agent) noteServerStart(server Unit) {
	if !server.running() {
		a.dates.update(func() { a.dates.loaded = nil })
		return
	}
	if server.Started == a.serverStarted {
		return
	}
	a.serverStarted = server.Started
	a.noteLoadedDates()
	if a.joiner != nil {
		a.joiner.ServerRestarted()
	}
}

// safe reports whether a server may run on the host of a report, which may be nil.
func safe(d *report.Document) bool { return d != nil && d.HostVerdict() == check.Pass }

// phase is what the agent is waiting for.
type phase int

const (
	closed  phase = iota + 1 // the gate keeps the server down
	opened                   // the gate is open, and the server is not running
	running                  // the server is running
)

func (a *Agent) enter(p phase) {
	if a.phase != p {
		a.phase, a.since = p, time.Now()
	}
}

// settling reports whether the phase has begun so recently that the server may still be starting.
func (a *Agent) settling() bool { return time.Since(a.since) < settleTime }

// open has systemd start the server. Its unit requires the gate, so systemd runs the gate first. If the units are not set up like that, open
// does not start the server.
func (a *Agent) open(ctx context.Context, gate, server Unit) time.Duration {
	var reason string
	switch {
	case !gate.runnable():
		reason = gateUnit + " cannot run (" + gate.Load + ")"
	case !server.runnable():
		reason = a.Server.Unit + " cannot run (" + server.Load + ")"
	case !slices.Contains(server.Requires, gateUnit) || !slices.Contains(server.After, gateUnit):
		reason = a.Server.Unit + " does not require " + gateUnit
	}
	if reason != "" {
		if a.startError.changed(reason) {
			a.Log.ErrorContext(ctx, "cannot start the server although the host passes", "server", a.Server.Name, "reason", reason)
		}
		return a.Interval
	}
	a.startError.changed("")
	a.Log.InfoContext(ctx, "host passes again: starting the server", "server", a.Server.Name)
	if err := a.Units.Start(ctx, a.Server.Unit); err != nil {
		a.Log.ErrorContext(ctx, "cannot start the server", "server", a.Server.Name, "error", err)
		return a.Interval
	}
	return startInterval
}

func (a *Agent) verify(ctx context.Context, stage control.Stage) *report.Document {
	limited, cancel := context.WithTimeout(ctx, verifyTimeout)
	defer cancel()
	a.steady = steady{}
	began := time.Now()
	d, err := a.Verify(limited, stage)
	a.notify("WATCHDOG=1")
	a.restAfter(time.Since(began))
	a.drain()
	if err != nil {
		a.Log.ErrorContext(ctx, "cannot verify the host", "stage", stage.String(), "error", err)
		return nil
	}
	if ctx.Err() != nil {
		return nil // interrupted by the shutdown, which makes controls unknown
	}
	a.Exporter.SetReport(d, a.settling() || a.wasJustConfigured())
	if err := a.Journal.Report(d, a.sources...); err != nil {
		a.Log.WarnContext(ctx, "cannot write to the journal", "error", err)
	}
	return d
}

// once suppresses repeated log messages: it keeps the last error, which is logged again only if it changes.
type once struct{ last string }

func (o *once) changed(now string) bool {
	was := o.last
	o.last = now
	return was != now
}
