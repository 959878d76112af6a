package resource

import (
	"errors"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// apiError records why a value could not be read from the server's API: pending if the answer cannot be expected yet or on this node, and
// unknown for any other error, such as a rejected token.
func (o *observe) apiError(source, want string, err error) {
	for _, reason := range []error{host.ErrNoToken, host.ErrSealed, host.ErrStandby, host.ErrLoading, host.ErrSearching} {
		if errors.Is(err, reason) {
			o.add(source, want, reason.Error(), control.Pending, nil)
			return
		}
	}
	o.unknown(source, want, err)
}
