package telemetry

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/url"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// attestations serves GET /attest?nonce=HEX: the latest report with the TPM's quote. Only one request runs at a time, since a TPM
// executes one command at a time and the node needs it for other things too.
func (e *Exporter) attestations(quote func(ctx context.Context, nonce attest.Hex, report []byte) ([]byte, error), log *slog.Logger) http.Handler {
	turn := make(chan struct{}, 1)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		nonce, err := nonceOf(r.URL.RawQuery)
		if err != nil {
			http.Error(w, hints.Render(err), http.StatusBadRequest)
			return
		}
		document := e.Report()
		switch {
		case quote == nil:
			http.Error(w, "attestation is not available on this node", http.StatusNotFound)
			return
		case document == nil:
			http.Error(w, "the host has not been verified yet", http.StatusServiceUnavailable)
			return
		}
		select {
		case turn <- struct{}{}:
			defer func() { <-turn }()
		default:
			w.Header().Set("Retry-After", "1")
			http.Error(w, "another attestation is in progress, retry later", http.StatusTooManyRequests)
			return
		}
		var text bytes.Buffer
		if err := report.WriteJSON(&text, e.withJoin(document)); err != nil {
			http.Error(w, hints.Render(err), http.StatusInternalServerError)
			return
		}
		attestation, err := quote(r.Context(), nonce, text.Bytes())
		if err != nil {
			log.Warn("cannot attest", "error", err)
			http.Error(w, hints.Render(err), http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		if _, err := w.Write(attestation); err != nil {
			log.Debug("cannot send the attestation", "error", err) // the client has disconnected
		}
	})
}

func nonceOf(query string) (attest.Hex, error) {
	values, err := url.ParseQuery(query)
	if err != nil {
		return nil, err
	}
	return attest.ParseNonce(values.Get("nonce"))
}
