package rack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/platform"
)

// Erasure describes "erase" or "replace".
type Erasure struct {
	Name    string
	Replace bool // install the machine again, and wait until it is a verified member
	Abandon bool // do not ask the cluster, and do not remove the member
	// Confirm gets a printable description of what will happen, after all checks and before any change.
	Confirm func(description string) error
}

// Erase removes one machine from its cluster if the cluster can lose it, and destroys the content of its disk. The
// member is removed only after the installer has shown that the disk is the right one and can be used. Until then, a
// failure leaves the machine as it was.
func (r *Rack) Erase(ctx context.Context, e Erasure) error {
	machines, done, err := r.observe(ctx, []string{e.Name})
	if err != nil {
		return err
	}
	defer done()
	return each(machines, func(m *machine) error { return m.erase(ctx, e) })
}

func (m *machine) erase(ctx context.Context, e Erasure) error {
	if err := m.checkErasure(e); err != nil {
		return err
	}
	assets, err := m.assetsFor(ctx, e)
	if err != nil {
		return err
	}
	defer assets.close()
	s, err := m.rack.serve(assets, []*machine{m})
	if err != nil {
		return err
	}
	defer s.close()
	w := heldWindow(m, install.Assignment{Erase: true, Install: e.Replace})
	leaving, err := s.getConsent(ctx, w, e)
	if err != nil {
		return err
	}
	m.trial.erasure = e
	m.trial.leaving = leaving
	if err := m.stop(ctx, leaving); err != nil {
		return errors.Join(err, leaving.Resume(ctx))
	}
	if err := s.decommission(ctx, w, leaving); err != nil {
		return errors.Join(err, s.withdraw(ctx, w), leaving.Resume(ctx))
	}
	w, err = s.carryOut(ctx, w)
	if err != nil || !e.Replace {
		return err
	}
	if err := m.follow(ctx, s, w, m.nodeID()); err != nil {
		return err
	}
	return m.rack.keepIntermediate(ctx, []*machine{m})
}

// checkErasure returns why the machine must not or cannot be taken through the installer.
func (m *machine) checkErasure(e Erasure) error {
	if err := cmp.Or(m.recordErr, m.bmcErr, m.checkIdentity(), m.checkOwnRecord(), m.checkPowerCut()); err != nil {
		return err
	}
	// A node that refuses the connection can be replaced. An address that cannot be tried would fail the new node too.
	untried := m.node == nil && dialFailed(m.nodeErr) && !silent(m.nodeErr)
	if untried && !m.off() && !e.Abandon {
		return m.unasked()
	}
	if e.Replace {
		if err := m.checkBootstrap((*machine).mayBeMember); err != nil {
			return err
		}
	}
	_, err := m.methods()
	return err
}

// getConsent asks the guard and the operator, and tries the BMC.
func (s *server) getConsent(ctx context.Context, w *installWindow, e Erasure) (platform.Departure, error) {
	leaving, err := w.planDeparture(ctx, e)
	if err != nil {
		return nil, err
	}
	if err := s.planFirstBoot(ctx, w); err != nil {
		return nil, err
	}
	if err := e.Confirm(page.PrintableLines(w.describe(e, leaving))); err != nil {
		return nil, err
	}
	if err := leaving.SaveAudit(ctx); err != nil {
		return nil, err
	}
	// The answer may have taken long, so everybody is asked again.
	w.refresh(ctx)
	if err := cmp.Or(ctx.Err(), w.checkErasure(e)); err != nil {
		return nil, err
	}
	again, err := leaving.Replan(ctx, w.evidence())
	if err != nil {
		return nil, err
	}
	if w.bmc == nil || w.off() {
		return again, nil
	}
	if !again.IsMember() {
		return again, s.rehearse(ctx, w)
	}
	// A working member must not be stopped if its BMC then turns out to be unable to boot the installer.
	defer s.disarm(ctx, w)
	return again, s.arm(ctx, w)
}

// decommission boots the installer, checks the disk, and only then removes the member. It writes nothing to a node's disk.
func (s *server) decommission(ctx context.Context, w *installWindow, leaving platform.Departure) error {
	if err := s.boot(ctx, w); err != nil {
		return err
	}
	if w.finding == nil {
		return hints.With(errors.New("the installer of an earlier run has finished"), "run the command again")
	}
	if !w.canGoOn() && w.bmc != nil { // It is restarting from its disk, or has to be started again in any case.
		if err := w.bmc.PowerOff(ctx); err != nil {
			return err
		}
	}
	if err := w.checkDiskToErase(ctx, *w.finding); err != nil {
		return err
	}
	unrecordedMember := leaving.IsMember() && !w.record.hasSecrets()
	nodeIsElsewhere := !w.finding.Node && (w.newHardware() || unrecordedMember)
	if nodeIsElsewhere && !w.Install {
		return hints.With(errors.New("its disk has no node, so its secrets may be on the disk of another machine"),
			"set mac and bmc to those of the machine that was installed; replace accepts a disk without a node")
	}
	if !w.finding.Node && w.record.Stage != erasing {
		w.say("warning: its disk shows no node; if the node's disk is elsewhere, that disk still has its secrets")
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return w.leave(ctx, leaving)
}

// assetsFor reads the machine's credentials only if it is installed again.
func (m *machine) assetsFor(ctx context.Context, e Erasure) (*installAssets, error) {
	if e.Replace {
		return m.rack.prepare(ctx, []*machine{m})
	}
	return m.rack.openAssets(ctx, m)
}

func (w *installWindow) describe(e Erasure, leaving platform.Departure) string {
	m := w.machine
	text := fmt.Sprintf("This destroys everything on the disk %s of %s (%s).\n", m.Disk, m.Name, m.MAC)
	if h := m.hardware; m.BMC != nil {
		text += fmt.Sprintf("The BMC %s restarts its %s %s with the serial number %q, which is %s.\n", m.BMC.Address,
			h.Manufacturer, h.Model, h.Serial, strings.ToLower(string(h.Power)))
	}
	if e.Abandon {
		text += "The cluster is not asked. It may lose its quorum, and this may be the last copy of its data.\n"
	}
	for _, sentence := range leaving.Describe() {
		text += sentence + "\n"
	}
	if w.enrolFirst {
		text += "The firmware gets the image's certificate before the disk can be checked, which locks encrypted data.\n"
	}
	if e.Replace {
		text += "The machine is then installed again, and gets its secrets once more.\n"
	}
	return strings.TrimSuffix(text, "\n")
}
