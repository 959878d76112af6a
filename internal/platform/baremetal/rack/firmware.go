package rack

import (
	"context"

	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// A change of the Secure Boot keys locks the encrypted data of whatever is on the disk. So the installer examines the
// disk first, unless the firmware would not start it without the certificate.

// enrols reports whether the inventory wants the image's certificate in the machine's firmware.
func (m *machine) enrols(k *installAssets) bool {
	return m.BMC != nil && m.BMC.SecureBoot != "leave" && k.certificate != nil
}

// admission returns what the firmware does with the image. can is false if the firmware is to be left as it is.
func (s *server) admission(ctx context.Context, v *installWindow) (_ redfish.Admission, can bool, _ error) {
	if !v.enrols(s.installAssets) {
		return redfish.Unchecked, false, nil
	}
	admission, err := v.bmc.Admits(ctx, s.certificate)
	if lacking(err) {
		v.say("notice: the Secure Boot certificate was not enrolled: " + err.Error())
		return admission, false, nil
	}
	return admission, err == nil, err
}

// planFirstBoot decides whether the certificate is enrolled before anybody has seen the disk. It changes nothing.
func (s *server) planFirstBoot(ctx context.Context, v *installWindow) error {
	admission, can, err := s.admission(ctx, v)
	if !can {
		return err
	}
	v.secure = admission != redfish.Unchecked
	keepsItsNode := !v.Erase && (v.listed() || v.record.hasSecrets())
	if admission != redfish.Refused || keepsItsNode {
		return nil
	}
	if err := v.checkUnseenEnrolment(); err != nil {
		return err
	}
	v.enrolFirst = true
	return nil
}

// needsEnrolment reports whether the firmware must change before the examined disk gets a new node.
func (s *server) needsEnrolment(ctx context.Context, v *installWindow) (bool, error) {
	unused := !v.finding.Node && !v.record.hasSecrets()
	getsNewNode := v.Install && (v.Erase || unused)
	if !getsNewNode || v.enrolFirst {
		return false, nil
	}
	admission, can, err := s.admission(ctx, v)
	return can && admission != redfish.Trusted, err
}

func (s *server) enrol(ctx context.Context, v *installWindow) error {
	changed, err := v.bmc.Enrol(ctx, s.certificate)
	if lacking(err) {
		v.say("notice: the Secure Boot certificate was not enrolled: " + err.Error())
		return nil
	}
	if err != nil {
		return err
	}
	v.secure = true
	if changed {
		v.say("enrolled the Secure Boot certificate")
	}
	return nil
}
