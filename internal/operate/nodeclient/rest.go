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

// bootingRest limits the pause while machines are starting.
const bootingRest = 3 * time.Second

// AfterSilence is [Rest.After] for a look in which some nodes have not answered. Waiting for them has cost the others
// nothing, so it counts as rest.
func (r *Rest) AfterSilence(look time.Duration) time.Duration {
	return max(min(r.After(look), bootingRest)-look, 0)
}
