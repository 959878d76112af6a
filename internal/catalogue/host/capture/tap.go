package capture

import (
	"fmt"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// Tap gets the result of each call to a host and returns the one that the caller gets: a value of the method's type, or an
// error. Tests use it to change one fact at a time.
type Tap func(method, argument string, value any, err error) (any, error)

// Tapped returns a host whose results go through tap.
func Tapped(h host.Host, tap Tap) host.Host { return &Recorder{host: h, tap: tap} }

func tapped[T any](tap Tap, method, argument string, value T, err error) (T, error) {
	given, err := tap(method, argument, value, err)
	if err != nil || given == nil {
		var zero T
		return zero, err
	}
	v, ok := given.(T)
	if !ok {
		return v, fmt.Errorf("tap returned %T for %s, which returns %T", given, method, value)
	}
	return v, nil
}
