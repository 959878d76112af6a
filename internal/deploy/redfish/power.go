package redfish

import (
	"context"
	"fmt"

	"github.com/stmcginnis/gofish/schemas"
)

// Power is the power state of a machine.
type Power string

// The states at rest. A BMC may also report PoweringOn, PoweringOff and Paused.
const (
	On  Power = "On"
	Off Power = "Off"
)

// Power reads the power state.
func (m *Machine) Power(ctx context.Context) (_ Power, err error) {
	defer m.wrap(&err, "read the power state")
	s, err := m.system(ctx)
	return Power(printable(string(s.PowerState))), err
}

// PowerOn starts the machine unless it is on, and waits until the BMC reports that.
func (m *Machine) PowerOn(ctx context.Context) (err error) {
	defer m.wrap(&err, "power on")
	return m.reset(ctx, On, schemas.ForceOnResetType, schemas.OnResetType)
}

// PowerOff cuts the power unless the machine is off, and waits until the BMC reports that.
func (m *Machine) PowerOff(ctx context.Context) (err error) {
	defer m.wrap(&err, "power off")
	return m.reset(ctx, Off, schemas.ForceOffResetType)
}

// reset brings the machine into a state. The last of the types is the usual one.
func (m *Machine) reset(ctx context.Context, want Power, types ...schemas.ResetType) error {
	sent, limit := false, slowChange*m.session.config.Timeout
	return await(ctx, limit, fmt.Sprintf("the power state is not %s", want), func() (bool, error) {
		s, err := m.system(ctx)
		if err != nil || s.PowerState == want {
			if err != nil && !sent {
				return true, err // only a BMC that is switching power is given time
			}
			return err == nil, err
		}
		if sent || want == On && (s.PowerState == "PoweringOn" || s.PowerState == "PoweringOff") {
			return false, nil
		}
		kind, ok := firstAllowed(s.Actions.Reset.Types, types...)
		if !ok || s.Actions.Reset.Target == "" {
			return true, unsupported(fmt.Sprintf("the BMC offers no reset of the type %s", types[len(types)-1]),
				"switch the machine's power by hand, or update the BMC's firmware")
		}
		sent = true
		if err = m.session.post(ctx, s.Actions.Reset.Target, map[string]any{"ResetType": kind}); err == nil {
			return false, nil
		}
		// The machine may have reached the state by itself meanwhile, or the response may have been lost.
		if now, again := m.system(ctx); again == nil && now.PowerState == want {
			return true, nil
		}
		return true, err
	})
}
