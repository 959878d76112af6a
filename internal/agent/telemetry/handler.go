package telemetry

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

// Probes are the health checks and data sources that the agent provides to the endpoints.
type Probes struct {
	Alive  func() error                          // nil if the agent's loop is running
	Server func(context.Context) (Health, error) // sys/health of the local server
	// ServerMetrics returns the local server's own metrics in Prometheus' text format, of bounded size. The caller closes them. Nil: not
	// available.
	ServerMetrics func(context.Context) (io.ReadCloser, error)
	// Attest attests a report with the TPM. Nil: not available.
	Attest func(ctx context.Context, nonce attest.Hex, report []byte) ([]byte, error)
	// Drain reads from the cluster's lock whether this node has to fail its health check. Nil: not available.
	Drain func(ctx context.Context, id string) (quorum.DrainStatus, error)
}

// Handler serves these endpoints:
//
//	/metrics           for Prometheus
//	/metrics/failures  the verdict and the failed controls, for Prometheus while the node has no certificate
//	/metrics/server    the local server's own metrics, for Prometheus
//	/report            the report as JSON
//	/attest            the report with the TPM's quote over it and ?nonce=
//	/drain             whether the cluster's lock with ?id= drains this node, which the agent reads for that
//	/livez             200 while the agent works and the gate is open (autoscaling health)
//	/healthz           200 while this node may take traffic (load balancers), with the parameters of Vault's sys/health
//
// access restricts all but the last two. The endpoints expose no secret and change nothing: GET and HEAD only, no body.
func (e *Exporter) Handler(probes Probes, access *Access, log *slog.Logger) http.Handler {
	mux := http.NewServeMux()
	options := promhttp.HandlerOpts{
		ErrorLog:            slog.NewLogLogger(log.Handler(), slog.LevelError),
		EnableOpenMetrics:   true,
		MaxRequestsInFlight: 4,
		Timeout:             5 * time.Second,
		// A page has a few KiB; a zstd encoder keeps megabytes.
		DisableCompression: true,
	}
	mux.Handle("GET /metrics", access.guardAgent(promhttp.HandlerFor(e.registry, options)))
	mux.Handle("GET "+failuresPath, access.guardAgent(promhttp.HandlerFor(e.gatherFailures(), options)))
	mux.Handle("GET /metrics/server", access.guardServer(serverMetrics(probes.ServerMetrics, &e.failures, log)))
	mux.Handle("GET /report", access.guardAgent(e.reports(log)))
	mux.Handle("GET /attest", access.guardAgent(e.attestations(probes.Attest, log)))
	mux.Handle("GET "+quorum.DrainPath, access.guardOthers(drains(probes.Drain)))
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) {
		if err := e.live(probes); err != nil {
			http.Error(w, hints.Render(err), http.StatusServiceUnavailable)
			return
		}
		respond(w, http.StatusOK, "ok")
	})
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, r *http.Request) { e.serveHealth(w, r, probes) })
	return http.MaxBytesHandler(secured(mux), 0)
}

// reports serves the latest report, unless the client has it.
func (e *Exporter) reports(log *slog.Logger) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		d := e.Report()
		if d == nil {
			http.Error(w, "the host has not been verified yet", http.StatusServiceUnavailable)
			return
		}
		d = e.withNode(e.withJoin(d))
		// The result of a verification never changes, so the tag need not cover its controls.
		etag := fmt.Sprintf(`"%x"`, sha256.Sum256(fmt.Append(nil, d.Host, d.Started, d.Seconds, d.Stage, d.Verdict, d.Join, d.Node)))
		w.Header().Set("ETag", etag)
		if r.Header.Get("If-None-Match") == etag {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		if err := report.WriteJSON(w, d); err != nil {
			log.Debug("cannot send the report", "error", err) // the client has disconnected
		}
	}
}

func (e *Exporter) live(probes Probes) error {
	if err := probes.Alive(); err != nil {
		return err
	}
	if !e.GateOpen() {
		return fmt.Errorf("the gate is closed")
	}
	return nil
}

// serveHealth responds with the status code that the query sets for the server's state, but never with a success while the host is
// unsafe, is not a member of its cluster, or is drained.
func (e *Exporter) serveHealth(w http.ResponseWriter, r *http.Request, probes Probes) {
	query, err := parseHealthQuery(r.URL.RawQuery)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if err := e.verified(probes); err != nil {
		http.Error(w, hints.Render(err), http.StatusServiceUnavailable)
		return
	}
	health, err := probes.Server(r.Context())
	if err != nil {
		http.Error(w, e.withRefusal(err), http.StatusServiceUnavailable)
		return
	}
	state := health.state()
	err = e.joined(state)
	if err == nil && state.servable && !e.traffic.admit(query.code(state)) {
		err = errors.New("the node is about to leave its cluster, or to restart")
	}
	switch {
	case err == nil:
		respond(w, query.code(state), state.name)
	case state.servable:
		http.Error(w, hints.Render(err), http.StatusServiceUnavailable)
	default:
		// Nobody can log in to the node, so the reason for a refused join has to be readable here.
		respond(w, query.code(state), state.name+"; "+hints.Render(err))
	}
}

// withRefusal adds the reason of a refused join, which explains a server that was stopped because of its removal.
func (e *Exporter) withRefusal(down error) string {
	j := e.Join()
	if j == nil || j.State != JoinRefused {
		return hints.Render(down)
	}
	return fmt.Sprintf("%v; the node is not ready: %s: %s", hints.Render(down), j.State, j.Reason)
}

func (e *Exporter) verified(probes Probes) error {
	if err := e.live(probes); err != nil {
		return err
	}
	if d := e.Report(); d == nil || d.HostVerdict() != check.Pass {
		return fmt.Errorf("the host does not pass verification")
	}
	return nil
}

// withJoin adds the current state of the join, which changes independently of verifications, to a copy of the report.
func (e *Exporter) withJoin(d *report.Document) *report.Document {
	j := e.Join()
	if j == nil {
		return d
	}
	shown := *d
	shown.Join = &report.Join{State: j.State, Since: j.Since.UTC(), Reason: j.Reason, Hint: j.Hint,
		Obstacles: j.Obstacles, Unchecked: j.Unchecked, SealChange: j.SealChange}
	return &shown
}

// joined returns why this node is not a member yet. Without a join block there is nothing to wait for.
func (e *Exporter) joined(server healthState) error {
	j := e.Join()
	switch {
	case j == nil || j.State == JoinReady || j.State == JoinUnfit && server == active:
		return nil
	case j.Hint != "" && (j.State == JoinUnfit || j.SealChange != ""):
		return fmt.Errorf("the node is not ready: %s: %s; %s", j.State, j.Reason, j.Hint)
	case j.Reason != "":
		return fmt.Errorf("the node is not ready: %s: %s", j.State, j.Reason)
	}
	return fmt.Errorf("the node is not ready: %s", j.State)
}

func respond(w http.ResponseWriter, code int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(code)
	_, _ = io.WriteString(w, text+"\n")
}

// secured adds headers that keep browsers from caching, framing or interpreting a response.
func secured(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Cache-Control", "no-store")
		h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("X-Content-Type-Options", "nosniff")
		if r.TLS != nil {
			h.Set("Strict-Transport-Security", "max-age=31536000")
		}
		next.ServeHTTP(w, r)
	})
}
