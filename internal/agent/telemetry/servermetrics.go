package telemetry

import (
	"context"
	"io"
	"log/slog"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// serverMetrics proxies the local server's own metrics. The agent requests them with its token, so that the server need not allow
// unauthenticated access to them. One scrape is served at a time, since verifications query the same server.
func serverMetrics(fetch func(context.Context) (io.ReadCloser, error), failures *auditFailures, log *slog.Logger) http.Handler {
	turn := make(chan struct{}, 1)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fetch == nil {
			http.Error(w, "the agent has no token for the server's API: see imagebuild help policies", http.StatusServiceUnavailable)
			return
		}
		select {
		case turn <- struct{}{}:
			defer func() { <-turn }()
		case <-r.Context().Done():
			return
		}
		page, err := fetch(r.Context())
		if err != nil {
			http.Error(w, hints.Render(err), http.StatusServiceUnavailable)
			return
		}
		defer page.Close()
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		if err := failures.copyPage(w, page); err != nil {
			log.Debug("cannot proxy the server's metrics", "error", err)
			// Abort the connection, so that a truncated page does not look complete.
			panic(http.ErrAbortHandler)
		}
	})
}
