package host

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/vault/leases"
)

// leasesInterval is longer than the pauses of the search for root tokens, which reads the same metrics. Leases therefore
// add a request to the audit log only on a node that does not search.
const leasesInterval = 2*askInterval + time.Minute

// quietLeasesInterval replaces it while no client can have added a lease. This request also keeps the audit file of an idle
// cluster from being silent for 30 minutes, which would look like a failed device.
const quietLeasesInterval = 25 * time.Minute

var errLeasesUnknown = errors.New("the server's metrics have not shown its leases yet")

// leaseReading is what the server's metrics have last said about leases.
type leaseReading struct {
	mu     sync.Mutex
	term   string    // since when the server is active
	asked  time.Time // when the metrics were last requested, even in vain
	sample leases.Sample
}

// Leases returns the last sample of the server's current term as the active node, or ErrStandby.
func (a *API) Leases(ctx context.Context) (leases.Sample, error) {
	l, err := a.leadership(ctx)
	if err != nil {
		return leases.Sample{}, err
	}
	if l.standby() {
		return leases.Sample{}, ErrStandby
	}
	a.leases.enter(l.Since, a.now())
	if a.leases.isDue(a.now(), a.unchanged) {
		if _, err := a.tokenCounts(ctx); err != nil {
			return leases.Sample{}, err
		}
	}
	return a.leases.last()
}

// enter forgets the sample of an earlier term. The next one is not due at once, since the server still loads its leases.
func (r *leaseReading) enter(term string, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if term != r.term {
		r.term = term
		r.asked = now
		r.sample = leases.Sample{}
	}
}

func (r *leaseReading) isDue(now time.Time, unchanged func(time.Time) bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.sample.Time.IsZero() && unchanged(r.asked) {
		return now.Sub(r.asked) >= quietLeasesInterval
	}
	return now.Sub(r.asked) >= leasesInterval
}

func (r *leaseReading) noteRequest(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.asked = now
}

func (r *leaseReading) record(now time.Time, count int, created leases.Counters) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sample = leases.Sample{Term: r.term, Time: now, Count: count, Created: created}
}

func (r *leaseReading) last() (leases.Sample, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sample.Time.IsZero() {
		return leases.Sample{}, errLeasesUnknown
	}
	return r.sample, nil
}
