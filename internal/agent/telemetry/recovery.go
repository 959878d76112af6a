package telemetry

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

var recoveryEvidence = desc("hostcheck_recovery_evidence_timestamp_seconds",
	"Unix time of the newest evidence for a restore that this node knows of, or 0 if it knows of none.", "evidence")

// recoveryDates returns a date for each kind of evidence that applies to the node.
type recoveryDates func() map[string]time.Time

// ExportRecovery adds a metric that each scrape reads. Call it once.
func (e *Exporter) ExportRecovery(read func() map[string]time.Time) {
	e.registry.MustRegister(recoveryDates(read))
}

func (recoveryDates) Describe(ch chan<- *prometheus.Desc) { ch <- recoveryEvidence }

func (read recoveryDates) Collect(ch chan<- prometheus.Metric) {
	for kind, date := range read() {
		ch <- newGauge(recoveryEvidence, float64(max(date.Unix(), 0)), kind)
	}
}
