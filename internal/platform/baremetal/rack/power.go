package rack

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// cutPower switches a machine off that has passed [machine.checkPowerCut]. The cut is itself the last test of the
// inventory: if the wrong node falls silent, the machine gets its power back at once.
// It fails with [redfish.ErrLate] if the BMC has not taken the request before permit ends.
func (m *machine) cutPower(ctx, permit context.Context) error {
	if m.bmc == nil {
		return nil
	}
	power, err := m.bmc.Power(ctx)
	if err != nil || power == redfish.Off {
		return err
	}
	if m.off() {
		return errors.New("somebody else has switched it on, so it is left alone")
	}
	err = m.bmc.PowerOff(redfish.ChangeWhile(ctx, permit))
	if err == nil {
		err = m.checkWhoStopped(ctx)
	}
	if err == nil {
		return nil
	}
	ctx, cancel := cleanupContext(ctx)
	defer cancel()
	return errors.Join(err, m.bmc.PowerOn(ctx))
}

// checkWhoStopped returns an error if the machine's own node has survived the power cut, or another node has not.
func (m *machine) checkWhoStopped(ctx context.Context) error {
	const hint = "check mac and bmc in the inventory, and whether disks were moved between machines"
	for _, c := range slices.Concat(m.all, m.outsiders) {
		if c.node == nil {
			continue
		}
		n, _ := c.ask(ctx)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case c == m && n != nil && !m.mayHaveMoved():
			return hints.With(fmt.Errorf("its node still answers, so the BMC %s controls another machine, which is "+
				"switched on again", m.BMC.Address), hint)
		case c != m && n == nil:
			return hints.With(fmt.Errorf("the node of %s fell silent when the BMC %s cut the power, so that machine is "+
				"switched on again", c.Name, m.BMC.Address), hint)
		}
	}
	return nil
}

// powerOnFromDisk also takes back the one-time boot that a run may have left behind when it was killed.
func (m *machine) powerOnFromDisk(ctx context.Context) error {
	if m.record.Booted != "" {
		if err := m.bmc.CancelBoot(ctx); err != nil {
			return err
		}
	}
	return m.bmc.PowerOn(ctx)
}

// wasInUse reports whether the machine was on when the run began, and not merely to be installed or erased.
func (m *machine) wasInUse() bool {
	forInstaller := m.record.Stage == started && !m.listed()
	return !m.off() && !m.record.hasLeft() && !forInstaller
}

// withdraw ends a window that has not changed the disk. It leaves the machine off, or running from its disk, as the run
// has found it.
func (s *server) withdraw(ctx context.Context, w *installWindow) error {
	if w.withdrawn {
		return nil
	}
	w.withdrawn = true
	defer s.dismiss(w.machine)
	s.disarm(ctx, w)
	ctx, cancel := cleanupContext(ctx)
	defer cancel()
	if w.bmc == nil {
		w.say("its disk is unchanged: restart the machine from its disk if it is to run again")
		return w.forgetBoot()
	}
	if w.inInstaller() {
		if err := w.bmc.PowerOff(ctx); err != nil {
			return err
		}
	}
	power, err := w.bmc.Power(ctx)
	if err != nil || power != redfish.Off {
		return err // Its installer may still call, so the record goes on saying that it was started.
	}
	if err := w.forgetBoot(); err != nil || !w.wasInUse() {
		return err
	}
	w.say("its disk is unchanged: powering on, to boot from it")
	return w.bmc.PowerOn(ctx)
}
