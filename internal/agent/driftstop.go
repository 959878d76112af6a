package agent

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
)

// With on_drift = "stop" the agent stops the server when a must control fails, but only if the cluster can lose this node: a fault that
// hits all nodes at once stops one of them, or none.
const (
	// driftDelay is how long the verdict must have been fail, so that a flapping control does not stop the server.
	driftDelay = 30 * time.Second
	// withdrawInterval is how long the agent waits for another attempt when the cluster cannot lose the node.
	withdrawInterval = time.Minute
	withdrawTime     = 90 * time.Second
)

// driftStop is the state of on_drift = "stop".
type driftStop struct {
	wanted    bool        // node.hcl has on_drift = "stop"
	failing   time.Time   // since when the running node fails; zero: it passes
	next      time.Time   // earliest time of the next attempt
	busy      atomic.Bool // an attempt is in progress
	lastError once
}

// driftMark is a file that exists while the server is stopped for drift. Its directory is empty after a reboot.
func (a *Agent) driftMark() string {
	return filepath.Join(filepath.Dir(a.ReportPath), "stopped-for-drift")
}

// stoppedForDrift reports whether the agent has stopped the server, also before a restart of the agent.
func (a *Agent) stoppedForDrift() bool {
	_, err := os.Stat(a.driftMark())
	return err == nil
}

// stopOnDrift handles a verification of the running node: it stops the server if it has failed for long enough.
func (a *Agent) stopOnDrift(ctx context.Context, d *report.Document) {
	switch {
	case d == nil || d.HostVerdict() == check.Unknown:
		return
	case d.HostVerdict() == check.Pass:
		a.driftStop.failing = time.Time{}
		if err := os.Remove(a.driftMark()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			a.Log.ErrorContext(ctx, "cannot remove the mark of a server stopped for drift", "error", err)
		}
		return
	case a.driftStop.failing.IsZero():
		a.driftStop.failing = time.Now()
	}
	if a.settling() || !a.driftStop.wanted || time.Since(a.driftStop.failing) < driftDelay || time.Now().Before(a.driftStop.next) || !a.driftStop.busy.CompareAndSwap(false, true) {
		return
	}
	a.driftStop.next = time.Now().Add(withdrawInterval)
	why := fmt.Errorf("stage %s: %s (%s)", d.Stage, d.HostVerdict(), strings.Join(d.Unsafe().IDs(), ", "))
	a.tasks.Go(func() {
		defer a.driftStop.busy.Store(false)
		ctx, cancel := context.WithTimeout(ctx, withdrawTime)
		defer cancel()
		a.withdraw(ctx, why)
	})
}

// withdraw stops the server if the cluster can lose it, and logs the result.
func (a *Agent) withdraw(ctx context.Context, why error) {
	id, err := ReadIdentity(a.Identity)
	if err == nil {
		err = a.checkKeys(ctx)
	}
	if err == nil {
		err = a.Withdraw(ctx, id, func(did string) { a.Log.InfoContext(ctx, did) }, func(ctx context.Context) error {
			// The mark first: without it, a stopped server looks as if an operator had stopped it.
			if err := os.WriteFile(a.driftMark(), []byte(hints.Render(why)+"\n"), 0o600); err != nil {
				return fmt.Errorf("cannot mark the server as stopped: %w", err)
			}
			if err := a.Units.Stop(ctx, a.Server.Unit); err != nil {
				return errors.Join(err, os.Remove(a.driftMark()))
			}
			return nil
		})
	}
	switch {
	case err == nil:
		a.driftStop.lastError.changed("")
		a.Log.ErrorContext(ctx, "server stopped because of drift (on_drift = stop): it stays down until this node reboots", "server", a.Server.Name, "reason", why)
	case a.driftStop.lastError.changed(err.Error()):
		a.Log.ErrorContext(ctx, "cannot stop the server in spite of drift (on_drift = stop)", "server", a.Server.Name, "reason", why, "error", err)
	}
}

// checkKeys returns an error after a torn rekey. A drift that keeps the keys from being read does not prevent the stop.
func (a *Agent) checkKeys(ctx context.Context) error {
	if a.Tear == nil {
		return nil
	}
	tear, _ := a.Tear(ctx)
	return tear.CheckStop()
}

// withdrawFromCluster is the default of Options.Withdraw.
func (a *Agent) withdrawFromCluster(ctx context.Context, id node.Identity, done func(string), stop func(context.Context) error) error {
	o := JoinOptions(id, a.Server, a.ServerAddr, a.Credentials, a.Session, a.Log)
	o.Discover = a.Discover
	return cluster.New(o).Withdraw(ctx, done, stop)
}
