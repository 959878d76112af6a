package rack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform"
)

// Firmware that ignores a boot method goes on to the disk, so the machine may be running a node or somebody's system
// when the next method is due. This file restarts it only if a new run of the command could.

// trial is the state of a run's attempts to boot a machine's installer.
type trial struct {
	method bootMethod // of the latest start
	failed []bootMethod
	served atomic.Int64 // bytes of boot files since the latest start
	alone  bool         // the machine holds [server.restarts]

	// What the operator has agreed to, under "erase" and "replace".
	erasure Erasure
	leaving platform.Departure
}

// untried returns the methods that have not failed in this run.
func (m *machine) untried() ([]bootMethod, error) {
	methods, err := m.methods()
	return slices.DeleteFunc(methods, func(b bootMethod) bool { return slices.Contains(m.trial.failed, b) }), err
}

// probeSize is more than firmware reads from a drive that it only looks at.
const probeSize = 8 << 20

// loaded reports whether the firmware has obeyed the boot method. Another method would not help such a machine.
func (s *server) loaded(w *installWindow) bool {
	return closed(w.arrived) || w.trial.served.Load() >= min(s.program().Size, probeSize)
}

// loadLimit is the time in which firmware must begin to load the installer.
func (r *Rack) loadLimit(b bootMethod) time.Duration {
	if r.patience != nil {
		return r.patience(b)
	}
	return r.Limits.Wait / 2
}

// awaitOrGiveWay is await for a machine that has just been started. next reports that the firmware has ignored the
// method, and that the machine is off again for the next one.
func (s *server) awaitOrGiveWay(ctx context.Context, w *installWindow) (next bool, _ error) {
	defer s.disarm(ctx, w)
	defer func() {
		if closed(w.arrived) {
			w.noteMethod(true)
		}
	}()
	limit := s.rack.loadLimit(w.trial.method)
	err := s.watch(ctx, w, limit)
	noInstaller := errors.Is(err, errNoCall) || errors.Is(err, errNodeInstead)
	var refusal error
	if noInstaller && w.bmc != nil && !s.loaded(w) {
		w.noteMethod(false)
		if others, _ := w.untried(); len(others) > 1 {
			w.say("its firmware has not loaded the installer by " + w.trial.method.words)
			refusal = s.stopForNextMethod(ctx, w)
			if refusal == nil {
				w.trial.failed = append(w.trial.failed, w.trial.method)
				return true, nil
			}
			w.say("it is not restarted for the next boot method: " + hints.Line(refusal))
		}
	}
	if errors.Is(err, errNoCall) { // The firmware may only be slow.
		err = s.watch(ctx, w, s.rack.Limits.Wait-limit)
	}
	if errors.Is(err, errNoCall) {
		err = s.noCall(s.rack.Limits.Wait)
	}
	if err != nil && refusal != nil && !s.loaded(w) {
		refusal = hints.With(fmt.Errorf("it was not restarted: %w", refusal), "the next run begins with another boot method")
		return false, errors.Join(err, refusal)
	}
	return false, err
}

// stopForNextMethod cuts the power if fresh evidence allows that.
func (s *server) stopForNextMethod(ctx context.Context, w *installWindow) error {
	now, err := w.observeAgain(ctx)
	if err != nil {
		return err
	}
	var leaving platform.Departure = released{} // Only a machine without a node is restarted for an installation.
	if w.Erase {
		leaving, err = now.checkSecondStop(ctx, &w.trial)
	} else {
		err = now.checkSecondStart()
	}
	if err != nil {
		return err
	}
	if now.hardware.RunsSystem && now.node == nil {
		return hints.With(errors.New("its BMC reports a running operating system"),
			"if the machine's console shows that it is not in use, shut it down there")
	}
	diskUnknown := !w.Erase && w.isHeld()
	if diskUnknown && now.unvouched() && !w.trial.alone {
		if err := s.beginAlone(ctx, w); err != nil {
			return err
		}
		return s.stopForNextMethod(ctx, w) // The turn may have been long in coming.
	}
	// An installer that called from now on would lose its power, and its successor would count as an imitator.
	s.dismiss(w.machine)
	if s.loaded(w) {
		err = errors.New("it is loading the installer after all")
	} else {
		err = now.stop(ctx, leaving)
	}
	if err != nil {
		s.expect(w)
	}
	return err
}

// observeAgain returns the machine as a new run would see it. The run's own observed state is shared, and stays as it is.
func (m *machine) observeAgain(ctx context.Context) (*machine, error) {
	s, err := m.rack.newState()
	if err != nil {
		return nil, err
	}
	now := s.all[slices.Index(m.all, m)]
	now.bmc = m.bmc
	if now.hardware, err = m.bmc.Describe(ctx); err != nil {
		return nil, err
	}
	s.refresh(ctx)
	now.askClusterForMembers(ctx)
	return now, cmp.Or(ctx.Err(), now.recordErr, now.checkIdentity())
}

// checkSecondStart applies the rules of --restart.
func (m *machine) checkSecondStart() error {
	if m.off() {
		return nil
	}
	if m.node != nil || m.record.hasSecrets() {
		return errors.New("it may have started its node")
	}
	return m.checkRestart()
}

// checkSecondStop applies the rules of "erase" once more.
func (m *machine) checkSecondStop(ctx context.Context, agreed *trial) (platform.Departure, error) {
	if err := m.checkErasure(agreed.erasure); err != nil {
		return nil, err
	}
	return agreed.leaving.Replan(ctx, m.evidence())
}
