package operator

import (
	"errors"
	"time"
)

// ClockTolerance is the difference between a node's clock and a client's that is not reported. It is more than the slowest
// node can delay its status.
const ClockTolerance = time.Minute

// ClockTime is the parameter and the result of [SetClock].
type ClockTime struct {
	Time time.Time `json:"time"`
}

// Validate refuses a request without a time.
func (c ClockTime) Validate() error {
	if c.Time.IsZero() {
		return errors.New("time is missing")
	}
	return nil
}

// ClockOffset returns by how much the node's clock is ahead of this computer's.
func (s NodeStatus) ClockOffset() time.Duration {
	switch {
	case s.Time.IsZero():
		return 0
	case s.Received.IsZero():
		return time.Until(s.Time)
	}
	return s.Time.Sub(s.Received)
}
