package telemetry

import (
	"context"
	"encoding/json"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

// traffic is what /healthz has told the load balancers, and whether it has to turn them away.
type traffic struct {
	mu           sync.Mutex
	lastSuccess  time.Time
	drainedUntil time.Time
}

// admit reports whether the node may take traffic, and notes a status code that invites it.
func (t *traffic) admit(code int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Now().Before(t.drainedUntil) {
		return false
	}
	if code < http.StatusBadRequest {
		t.lastSuccess = time.Now()
	}
	return true
}

// Drain makes /healthz fail until a time. The zero time ends a drain.
func (e *Exporter) Drain(until time.Time) {
	e.traffic.mu.Lock()
	defer e.traffic.mu.Unlock()
	e.traffic.drainedUntil = until
}

// InUseUntil returns until when a load balancer may send traffic because of the responses of /healthz so far.
func (e *Exporter) InUseUntil() time.Time {
	e.traffic.mu.Lock()
	defer e.traffic.mu.Unlock()
	return e.traffic.lastSuccess.Add(quorum.NoticeTime)
}

// drains serves [quorum.DrainPath].
func drains(read func(ctx context.Context, id string) (quorum.DrainStatus, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if read == nil {
			http.NotFound(w, r)
			return
		}
		status, err := read(r.Context(), r.URL.Query().Get("id"))
		if err != nil {
			http.Error(w, hints.Render(err), http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(status) // The client has disconnected.
	}
}

// guardOthers is [Access.guardAgent] for other hosts only, because the node's own programs have no credential for it.
func (a *Access) guardOthers(next http.Handler) http.Handler {
	guarded := a.guardAgent(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		client, err := netip.ParseAddrPort(r.RemoteAddr)
		if err == nil && client.Addr().IsLoopback() {
			next.ServeHTTP(w, r)
			return
		}
		guarded.ServeHTTP(w, r)
	})
}
