package host

// Clock is the state of the system clock from adjtimex(2).
type Clock struct {
	// Synchronised is set by the time daemon; the kernel clears it (STA_UNSYNC, TIME_ERROR) when there was no update for
	// hours.
	Synchronised bool `json:"synchronised"`
	// MaxErrorMicroseconds bounds how wrong the clock may be. It grows by 500 each second until the next update.
	MaxErrorMicroseconds int64 `json:"max_error_us"`
	// EstimatedErrorMicroseconds is the time daemon's estimate.
	EstimatedErrorMicroseconds int64 `json:"estimated_error_us"`
}

// Clock answers ErrNotRunning.
func (NotRunning) Clock() (Clock, error) { return Clock{}, ErrNotRunning }
