package nodeclient

import "time"

// Rest keeps a client that polls from taking a slow machine's time. The zero value is ready to use.
type Rest struct{ previous time.Duration }

// After returns the least pause after a look that has taken some time. The shorter of the last two looks counts, because
// a slow machine is slow each time. A single slow look has waited for something, such as a server that starts.
func (r *Rest) After(look time.Duration) time.Duration {
	cost := min(look, r.previous)
	r.previous = look
	return min(4*cost, 30*time.Second)
}
