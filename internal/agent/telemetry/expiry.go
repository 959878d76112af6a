package telemetry

import (
	"math"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/node/expiry"
)

var expiryDate = desc("hostcheck_expiry_timestamp_seconds",
	"Unix time at which something that the node depends on expires; NaN if that is unknown, and +Inf if it never does.",
	"kind", "name", "state")

var tlsFallback = desc("hostcheck_tls_fallback", "1 while the node uses its fallback certificate. It is absent otherwise.")

// SetExpiring sets the function that returns the judged list of what expires. It is called concurrently.
func (e *Exporter) SetExpiring(list func() []expiry.Entry) { e.expiring.Store(&list) }

// Expiring returns the list of what expires, or nil before [Exporter.SetExpiring].
func (e *Exporter) Expiring() []expiry.Entry {
	if list := e.expiring.Load(); list != nil {
		return (*list)()
	}
	return nil
}

func usesFallback(entries []expiry.Entry) bool {
	return slices.ContainsFunc(entries, func(e expiry.Entry) bool { return e.Note == expiry.FallbackNote })
}

func (e *Exporter) collectExpiring(ch chan<- prometheus.Metric) {
	exported := map[string]bool{} // A repeated series would fail the whole scrape.
	entries := e.Expiring()
	if usesFallback(entries) {
		ch <- newGauge(tlsFallback, 1)
	}
	for _, entry := range entries {
		name := page.Printable(entry.Name)
		if entry.State == expiry.Spare || exported[name] {
			continue
		}
		exported[name] = true
		value := float64(entry.Expires.Unix())
		if entry.State == expiry.Unknown {
			value = math.NaN()
		} else if entry.Expires.IsZero() {
			value = math.Inf(1)
		}
		ch <- newGauge(expiryDate, value, string(entry.Kind), entry.Name, string(entry.State))
	}
}
