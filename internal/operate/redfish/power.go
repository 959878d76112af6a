package redfish

import (
	"context"
	"fmt"
	"time"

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
	return m.reset(ctx, On, m.session.config.Patience)
}

// PowerOff cuts the power unless the machine is off, and waits until the BMC reports that.
func (m *Machine) PowerOff(ctx context.Context) (err error) {
	defer m.wrap(&err, "power off")
	// The evidence that the cut is safe does not stay fresh for long.
	return m.reset(ctx, Off, m.session.config.Patience/4)
}

// reset brings the machine into a state.
func (m *Machine) reset(ctx context.Context, want Power, patience time.Duration) error {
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
		kind, err := s.resetType(want)
		if err != nil {
			return true, err
		}
		sent = true
		send := func() error { return m.session.post(ctx, s.Actions.Reset.Target, map[string]any{"ResetType": kind}) }
		err = act(ctx, patience, send, func() (bool, error) {
			now, err := m.system(ctx)
			return now.PowerState == want || now.PowerState == "Powering"+want, err
		})
		return err != nil, err
	})
}

// resetTypes lead to each state. The last is the usual one.
var resetTypes = map[Power][]schemas.ResetType{
	On:  {schemas.ForceOnResetType, schemas.OnResetType},
	Off: {schemas.ForceOffResetType},
}

func (s system) resetType(want Power) (schemas.ResetType, error) {
	types := resetTypes[want]
	kind, ok := firstAllowed(s.Actions.Reset.Types, types...)
	if !ok || s.Actions.Reset.Target == "" {
		return "", unsupported(fmt.Sprintf("the BMC offers no reset of the type %s", types[len(types)-1]),
			"update the BMC's firmware, or remove the bmc block and switch the machine's power by hand")
	}
	return kind, nil
}
