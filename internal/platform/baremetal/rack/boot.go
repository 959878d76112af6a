package rack

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// cleanupContext is for the requests that put a BMC back in order, which are also sent after an interruption.
func cleanupContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
}

func lacking(err error) bool {
	return errors.Is(err, redfish.ErrUnsupported) || errors.Is(err, redfish.ErrLicence)
}

// arm sets the machine's next boot to the installer, by the first method that works. The caller calls disarm, also
// after an error.
func (s *server) arm(ctx context.Context, w *installWindow) error {
	methods, err := w.untried()
	if err != nil {
		return err
	}
	var refusals []error
	for i, method := range methods {
		w.armed = true
		w.method = method.kind
		w.trial.method = method
		err := w.bmc.BootOnce(ctx, method.request, s.bootURL(w.machine, method))
		if err == nil {
			w.trial.failed = append(w.trial.failed, methods[:i]...)
			return nil
		}
		if !w.concernsMethod(ctx, err) {
			return err
		}
		if i == 0 || refusals[len(refusals)-1].Error() != err.Error() {
			refusals = append(refusals, err)
		}
		w.say(fmt.Sprintf("cannot use %s: %s", method.words, hints.Line(err)))
		s.disarm(ctx, w)
	}
	err = errors.Join(refusals...)
	if offered, _ := w.offeredMethods(); !s.rack.hasProxy() && slices.ContainsFunc(offered, bootMethod.isPXE) {
		return hints.With(err, "to boot by PXE, "+proxyHint)
	}
	return err
}

// concernsMethod reports whether another boot method may work after an error.
func (m *machine) concernsMethod(ctx context.Context, err error) bool {
	if errors.Is(err, redfish.ErrSelfTest) {
		return false
	}
	_, unreachable := m.bmc.Power(ctx)
	return unreachable == nil
}

// rehearse returns an error if the BMC of a running machine accepts no boot method, so that a power cut would be in
// vain. A machine with an empty disk may never leave its self-test, in which the BMC cannot tell.
func (s *server) rehearse(ctx context.Context, w *installWindow) error {
	defer s.disarm(ctx, w)
	if err := s.arm(ctx, w); !errors.Is(err, redfish.ErrSelfTest) {
		return err
	}
	return nil
}

// disarm undoes arm, so that no later boot depends on this server.
func (s *server) disarm(ctx context.Context, w *installWindow) {
	if w.bmc == nil || !w.armed {
		return
	}
	w.armed = false
	// Each step has its own time, because a BMC may refuse the first for the whole self-test.
	cancelling, cancel := cleanupContext(ctx)
	defer cancel()
	bootErr := w.bmc.CancelBoot(cancelling)
	ejecting, cancel := cleanupContext(ctx)
	defer cancel()
	base := s.base(w.machine, redfish.Medium)
	if err := errors.Join(bootErr, w.bmc.Eject(ejecting, "http:"+base), w.bmc.Eject(ejecting, "https:"+base)); err != nil {
		w.say("warning: the one-time boot or the virtual medium may still be set: " + hints.Render(err))
	}
}

// boot starts the installer of a machine that is off, or that has no BMC. It returns when the installer has finished,
// or when a held window has its finding.
func (s *server) boot(ctx context.Context, w *installWindow) error {
	for {
		if err := s.start(ctx, w); err != nil {
			s.disarm(ctx, w)
			return err
		}
		if next, err := s.awaitOrGiveWay(ctx, w); !next {
			return err
		}
	}
}

// start needs the machine to be off, because some BMCs refuse changes during the self-test, and because the installer
// of an earlier run must not call once the window has begun.
func (s *server) start(ctx context.Context, w *installWindow) error {
	if w.bmc == nil {
		w.method = redfish.PXE
		s.expect(w)
		w.say("start it from the network now; the server answers to " + w.MAC)
		return nil
	}
	if err := s.arm(ctx, w); err != nil {
		return err
	}
	if w.enrolFirst {
		if err := s.enrol(ctx, w); err != nil {
			return err
		}
	}
	if err := w.noteBoot(); err != nil {
		return err
	}
	w.trial.served.Store(0)
	s.expect(w)
	w.say("powering on, to boot the installer by " + w.trial.method.words)
	return w.bmc.PowerOn(ctx)
}

// carryOut lets the installer of a held window do its work, now that the disk has been checked. The machine boots a
// second time if its firmware must change first, or if its installer cannot go on. The result is the window that ends.
func (s *server) carryOut(ctx context.Context, w *installWindow) (*installWindow, error) {
	enrol, err := s.needsEnrolment(ctx, w)
	if err != nil {
		return w, err
	}
	if !enrol && w.canGoOn() {
		w.release()
		return w, s.await(ctx, w, s.rack.Limits.Wait)
	}
	if w.bmc == nil {
		w.say("its installer is that of an earlier run: start it from the network once more")
	} else if err := w.bmc.PowerOff(ctx); err != nil {
		return w, err
	}
	s.dismiss(w.machine)
	again := newWindow(w.machine, w.Assignment)
	again.enrolFirst = enrol
	again.secure = w.secure
	return again, s.boot(ctx, again)
}

// errNoCall is the error of await for an installer that has not called at all.
var errNoCall = errors.New("its installer has not called")

var errNodeInstead = errors.New("it has started its node instead of the installer")

func (s *server) noCall(within time.Duration) error {
	return hints.With(fmt.Errorf("%w within %s", errNoCall, within), s.bootHint())
}

// await returns when the installer has finished, when a held window has its finding, or when a node answers instead.
// first is how long the installer may take to call.
func (s *server) await(ctx context.Context, w *installWindow, first time.Duration) error {
	defer s.disarm(ctx, w)
	return s.watch(ctx, w, first)
}

// watch is await that leaves the machine armed unless the installer calls.
func (s *server) watch(ctx context.Context, w *installWindow, first time.Duration) error {
	deadline := time.NewTimer(first)
	arrived := w.arrived
	look := time.NewTicker(s.rack.Limits.Pace)
	defer look.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-arrived: // The installer runs from memory.
			s.disarm(ctx, w)
			arrived = nil
			deadline.Reset(s.rack.Limits.Wait)
		case <-w.news:
			deadline.Reset(s.rack.Limits.Wait)
		case err := <-w.alarm:
			return err
		case f := <-w.found:
			w.finding = &f
			return nil
		case err := <-w.ended:
			return s.end(ctx, w, err)
		case <-look.C:
			// The firmware may have booted a node from the disk, or the installer's last message may have been lost.
			if !w.nodeHasStarted(ctx) || len(w.found) > 0 || len(w.ended) > 0 {
				continue
			}
			if w.Erase {
				return hints.With(errNodeInstead, s.bootHint())
			}
			return nil
		case <-deadline.C:
			if closed(w.arrived) {
				return hints.With(fmt.Errorf("its installer has made no progress for %s", s.rack.Limits.Wait),
					"read its console")
			}
			return s.noCall(first)
		}
	}
}

func (s *server) bootHint() string {
	return "read its console; it must boot by UEFI, get an address by DHCP, trust the image if Secure Boot is on, and " +
		"reach " + s.url.Host + "; without untagged DHCP, set install_network in the inventory or install_vlan in the bake"
}

// nodeHasStarted reports whether a node answers at the machine's address that has started from the machine's disk.
func (w *installWindow) nodeHasStarted(ctx context.Context) bool {
	// The old node may run on other hardware, or until somebody restarts its machine.
	oldNodeMayRun := w.mayHaveMoved() || w.bmc == nil
	if w.Erase && (oldNodeMayRun || closed(w.arrived)) {
		return false
	}
	n, _ := w.ask(ctx)
	return n != nil
}

// end switches a machine off whose installer has nothing more to do, so that the next run can start it.
func (s *server) end(ctx context.Context, w *installWindow, err error) error {
	if err == nil && w.Install {
		return nil
	}
	if w.isHeld() {
		return errors.Join(err, s.withdraw(ctx, w))
	}
	if w.bmc != nil {
		if offErr := w.bmc.PowerOff(ctx); offErr != nil {
			return errors.Join(err, offErr) // The record stays, because the next run knows the hardware by it.
		}
	}
	if err != nil {
		return errors.Join(err, w.forgetBoot())
	}
	return w.set(record{})
}
