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
	"github.com/strongroom/strongroom/internal/operate/removal"
)

// Erasure describes "erase" or "replace".
type Erasure struct {
	Name    string
	Replace bool // install the machine again, and wait until it is a verified member
	Abandon bool // do not ask the cluster, and do not remove the member
	// Keep is the number of healthy members that must remain. If it is 0, the inventory decides.
	Keep int
	// RisksBackup erases the machine even if it has the only copy of a backup.
	RisksBackup bool
	// RisksShares erases the machine even if it keeps key shares that nobody has fetched.
	RisksShares bool
	// Audit saves the machine's audit log. It is nil if the caller has done that.
	Audit *removal.Audit
	// Announced means that a plan has already said which audit entries are lost.
	Announced bool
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
	if err := m.stop(ctx, e, leaving); err != nil {
		return errors.Join(err, m.resumeServer(ctx, e))
	}
	if err := s.decommission(ctx, w, leaving); err != nil {
		return errors.Join(err, s.withdraw(ctx, w), m.resumeServer(ctx, e))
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

// getConsent asks the cluster and the operator, and tries the BMC. It returns nil if no member is to be removed.
func (s *server) getConsent(ctx context.Context, w *installWindow, e Erasure) (*memberRemoval, error) {
	leaving, err := w.planRemoval(ctx, e)
	if err != nil {
		return nil, err
	}
	if err := s.planFirstBoot(ctx, w); err != nil {
		return nil, err
	}
	if err := e.Confirm(page.PrintableLines(w.describe(e, leaving))); err != nil {
		return nil, err
	}
	if err := w.saveAudit(ctx, e); err != nil {
		return nil, err
	}
	// The answer may have taken long, so everybody is asked again.
	w.refresh(ctx)
	if err := cmp.Or(ctx.Err(), w.checkErasure(e)); err != nil {
		return nil, err
	}
	again, err := w.planRemoval(ctx, e)
	if err != nil {
		return nil, err
	}
	if again != nil && (leaving == nil || leaving.Member != again.Member) {
		return nil, hints.With(fmt.Errorf("it has become the member %s meanwhile", again.Member), "run the command again")
	}
	if w.bmc == nil || w.off() {
		return again, nil
	}
	if again == nil {
		return nil, s.rehearse(ctx, w)
	}
	// A working member must not be stopped if its BMC then turns out to be unable to boot the installer.
	defer s.disarm(ctx, w)
	return again, s.arm(ctx, w)
}

// decommission boots the installer, checks the disk, and only then removes the member. It writes nothing to a node's disk.
func (s *server) decommission(ctx context.Context, w *installWindow, leaving *memberRemoval) error {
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
	unrecordedMember := leaving != nil && !w.record.hasSecrets()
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
	if leaving != nil {
		return leaving.remove(ctx)
	}
	return w.recordErasing(false)
}

// assetsFor reads the machine's credentials only if it is installed again.
func (m *machine) assetsFor(ctx context.Context, e Erasure) (*installAssets, error) {
	if e.Replace {
		return m.rack.prepare(ctx, []*machine{m})
	}
	return m.rack.openAssets(ctx, m)
}

func (w *installWindow) describe(e Erasure, leaving *memberRemoval) string {
	m := w.machine
	text := fmt.Sprintf("This destroys everything on the disk %s of %s (%s).\n", m.Disk, m.Name, m.MAC)
	if h := m.hardware; m.BMC != nil {
		text += fmt.Sprintf("The BMC %s restarts its %s %s with the serial number %q, which is %s.\n", m.BMC.Address,
			h.Manufacturer, h.Model, h.Serial, strings.ToLower(string(h.Power)))
	}
	switch {
	case e.Abandon:
		text += "The cluster is not asked. It may lose its quorum, and this may be the last copy of its data."
	case leaving == nil:
		text += "The machine is not a member of the cluster " + m.Config.ClusterName + "."
	case leaving.beforeStop:
		text += fmt.Sprintf("The member %s is removed from the cluster %s before the disk can be checked, because the "+
			"cluster has no quorum while it is stopped.", leaving.Member, m.Config.ClusterName)
	default:
		text += fmt.Sprintf("When the installer has checked the disk, the member %s is removed from the cluster %s, "+
			"which can lose it.", leaving.Member, m.Config.ClusterName)
	}
	if leaving != nil && leaving.Keep == 1 {
		text += "\n" + removal.OneCopyWarning
	}
	for _, warning := range m.auditWarnings(e) {
		text += "\n" + warning
	}
	if w.enrolFirst {
		text += "\nThe firmware gets the image's certificate before the disk can be checked, which locks encrypted data."
	}
	if e.Replace {
		text += "\nThe machine is then installed again, and gets its secrets once more."
	}
	return text
}
