package rack

import (
	"context"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// A change of the Secure Boot keys locks the encrypted data of whatever is on the disk. So the installer examines the
// disk first, unless the firmware would not start it without the certificate.

// enrols reports whether the inventory wants the image's certificate in the machine's firmware.
func (m *machine) enrols(assets *installAssets) bool {
	return m.BMC != nil && m.BMC.SecureBoot != "leave" && assets.certificate != nil
}

// admission returns what the firmware does with the image. can is false if the firmware is to be left as it is.
func (s *server) admission(ctx context.Context, w *installWindow) (_ redfish.Admission, can bool, _ error) {
	if !w.enrols(s.installAssets) {
		return redfish.Unchecked, false, nil
	}
	admission, err := w.bmc.Admits(ctx, s.certificate)
	if lacking(err) {
		w.say("notice: the Secure Boot certificate was not enrolled: " + hints.Render(err))
		return admission, false, nil
	}
	return admission, err == nil, err
}

// planFirstBoot decides whether the certificate is enrolled before anybody has seen the disk. It changes nothing.
func (s *server) planFirstBoot(ctx context.Context, w *installWindow) error {
	admission, can, err := s.admission(ctx, w)
	if !can {
		return err
	}
	w.secure = admission != redfish.Unchecked
	keepsItsNode := !w.Erase && (w.listed() || w.record.hasSecrets())
	if admission != redfish.Refused || keepsItsNode {
		return nil
	}
	if err := w.checkUnseenEnrolment(); err != nil {
		return err
	}
	w.enrolFirst = true
	return nil
}

// needsEnrolment reports whether the firmware must change before the examined disk gets a new node.
func (s *server) needsEnrolment(ctx context.Context, w *installWindow) (bool, error) {
	unused := !w.finding.Node && !w.record.hasSecrets()
	getsNewNode := w.Install && (w.Erase || unused)
	if !getsNewNode || w.enrolFirst {
		return false, nil
	}
	admission, can, err := s.admission(ctx, w)
	return can && admission != redfish.Trusted, err
}

func (s *server) enrol(ctx context.Context, w *installWindow) error {
	changed, err := w.bmc.Enrol(ctx, s.certificate)
	if lacking(err) {
		w.say("notice: the Secure Boot certificate was not enrolled: " + hints.Render(err))
		return nil
	}
	if err != nil {
		return err
	}
	w.secure = true
	if changed {
		w.say("enrolled the Secure Boot certificate")
	}
	return nil
}
