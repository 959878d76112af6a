package resource

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// SecureBoot requires that UEFI Secure Boot is enabled.
type SecureBoot struct {
	State string `yaml:"state" json:"state"` // the required state, which is always "on"
}

func (s *SecureBoot) Key() control.Key { return control.Key{Kind: "secure_boot", Name: s.State} }

func (s *SecureBoot) Validate() error {
	var r require
	r.that(s.State == "on", "state %q is not supported; use on", s.State)
	return r.err()
}

// Render adds nothing: Secure Boot is configured in the firmware.
func (s *SecureBoot) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Globally defined variables of the UEFI specification. The kernel shows four bytes of attributes, followed by 1 or 0. In setup mode
// anybody can enrol keys.
const (
	efiVariables      = "/sys/firmware/efi/efivars"
	secureBootIsOn    = efiVariables + "/SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c"
	secureBootIsSetup = efiVariables + "/SetupMode-8be4df61-93ca-11d2-aa0d-00e098032b8c"
)

func (s *SecureBoot) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(s.Key())
	o.efiFlag(h, secureBootIsOn, 1)
	o.efiFlag(h, secureBootIsSetup, 0)
	return o.out
}

// efiFlag checks the value of a one-byte variable. Machines without UEFI have no such variables, and no Secure Boot.
func (o *observe) efiFlag(h host.Host, variable string, want byte) {
	content, err := h.ReadFile(variable)
	switch {
	case err != nil:
		o.missing(variable, fmt.Sprint(want), err)
	case len(content) != 5 || content[4] > 1:
		o.unknown(variable, fmt.Sprint(want), fmt.Errorf("invalid value of %d bytes", len(content)))
	default:
		o.check(variable, fmt.Sprint(want), fmt.Sprint(content[4]), content[4] == want)
	}
}
