package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/readiness"
	"github.com/strongroom/strongroom/internal/platform"
)

const (
	// faultInterval is how often a long step looks for the cause of its delay.
	faultInterval = time.Minute
	// correctionTime is enough for a node to take the time from the client that has just reached it.
	correctionTime = 45 * time.Second
)

// faultKey identifies a fault without its text, which may contain a time or the id of a request.
type faultKey struct {
	kind        readiness.Kind
	unit, nodes string
}

func keyOf(f clusterdir.Fault) faultKey {
	return faultKey{f.Kind, f.Unit, strings.Join(clusterdir.Names(f.Nodes), ",")}
}

// reportFaults names each fault once in a run, unless it concerns only machines that are being terminated.
func (o *observer) reportFaults(v clusterdir.View) {
	stays := func(n clusterdir.Node) bool { return !v.IsDismissed(n) }
	for _, f := range v.Diagnose(o.Dir) {
		if isMoot := v.Serves() && len(f.Nodes) > 0 && !slices.ContainsFunc(f.Nodes, stays); isMoot {
			continue
		}
		if f.Kind == readiness.FailingUnit {
			o.reportFailingUnit(f)
			continue
		}
		if _, repeated := o.reportedFaults.LoadOrStore(keyOf(f), true); !repeated {
			o.Say(f.String())
		}
	}
}

// reportLaunchFailure names each reason once in a run.
func (o *observer) reportLaunchFailure(ctx context.Context) {
	reporter, launches := o.Provider.(platform.LaunchReporter)
	if !launches {
		return
	}
	failure := reporter.LaunchFailure(ctx, o.Run)
	if failure == "" {
		return
	}
	if _, repeated := o.reportedFaults.LoadOrStore(failure, true); !repeated {
		o.Say("The cloud cannot start a machine: " + failure)
	}
}

// diagnose precedes each plan, whose login would fail at a node that is still correcting its clock.
func (o *observer) diagnose(ctx context.Context) (v clusterdir.View, err error) {
	for range wait.Every(3 * pace).For(correctionTime).Attempts(ctx) {
		v, err = o.unsealer.observe(ctx)
		if err != nil || !slices.ContainsFunc(v.Nodes, clusterdir.Node.IsCorrectingClock) {
			break
		}
	}
	o.reportFaults(v)
	return v, cmp.Or(err, ctx.Err())
}

// watchFaults reports the faults that appear while a step waits by itself, as a rollout or a platform does.
func (o *observer) watchFaults(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var background sync.WaitGroup
	background.Go(func() {
		for range wait.Every(faultInterval).Delayed().Attempts(ctx) {
			if v, err := o.Poll(ctx, time.Now().Add(-faultInterval/2), 0); err == nil {
				o.reportFaults(v)
			}
			o.reportLaunchFailure(ctx)
		}
	})
	return func() {
		cancel()
		background.Wait()
	}
}

// unexplained returns the reasons to wait that are not just the consequences of a fault.
func unexplained(v clusterdir.View, faults clusterdir.Diagnosis, reasons []string) []string {
	waitsForFault := faults.ExplainsOutage() && !v.Serves()
	namesUnit := func(f clusterdir.Fault) bool { return f.Unit != "" }
	explained := v.Select(func(n clusterdir.Node) bool {
		own := faults.Of(n)
		return own.ExplainsOutage() || slices.ContainsFunc(own, namesUnit) || (waitsForFault && n.WaitsForLeader())
	})
	return slices.DeleteFunc(slices.Clone(reasons), func(reason string) bool {
		return slices.ContainsFunc(explained, func(n clusterdir.Node) bool { return reason == nodeReason(v, n) })
	})
}

// reportUnreachable spares the user the rest of the wait for a member that will not return.
func (o *observer) reportUnreachable(ctx context.Context, v clusterdir.View) {
	for _, m := range v.Members() {
		n := v.NodeAt(m.Host)
		if n.Node == nil || !v.Describes(n) || !n.IsUnreachable() {
			continue
		}
		if _, repeated := o.reportedUnreachable.LoadOrStore(n.Name, true); !repeated { // Each hint takes a login.
			o.Say(n.Name + " is still unreachable; " + o.UnreachableHint(ctx, v, n))
		}
	}
}

// timeoutError leads to the remedy itself, because status would only advise another run.
func (o *observer) timeoutError(ctx context.Context, v clusterdir.View, lines []string) error {
	err := fmt.Errorf("nothing has changed for %s:\n%s", o.Options.Timeout, strings.Join(lines, "\n"))
	unreachable := v.Select(func(n clusterdir.Node) bool { return v.Describes(n) && n.IsUnreachable() })
	switch {
	case len(unreachable) > 0:
		return hints.With(err, o.UnreachableHint(ctx, v, unreachable[0]))
	case len(v.Diagnose(o.Dir)) > 0:
		return err
	}
	return hints.With(err, o.Dir.Command("status")+" says what to do")
}

// checkRoomToUnseal keeps a run from calling the key holders to a server that cannot write.
func (o *observer) checkRoomToUnseal(v clusterdir.View) error {
	sealed := v.Select(clusterdir.Node.AwaitsHolders)
	hasRoom := func(n clusterdir.Node) bool { return !n.HasFullDataDisk() }
	if len(sealed) == 0 || slices.ContainsFunc(sealed, hasRoom) || v.Serves() {
		return nil
	}
	return errors.New(strings.Join(v.Diagnose(o.Dir).Lines(), "\n"))
}
