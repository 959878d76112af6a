package telemetry

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/strongroom/strongroom/internal/agent/outbox"
)

var (
	outboxWritten    = desc("hostcheck_audit_outbox_timestamp_seconds", "Unix time at which the outbox of the audit log last reported its state.")
	outboxSealing    = desc("hostcheck_audit_sealing", "1 if the node seals its audit entries, which requires a snapshot block, otherwise 0.")
	outboxStores     = desc("hostcheck_audit_stores", "Number of object stores to which the node uploads its audit entries.")
	outboxOnlyHere   = desc("hostcheck_audit_only_here_timestamp_seconds", "Unix time of the oldest audit entry that exists only on this node. Absent if there is none.")
	outboxFailed     = desc("hostcheck_audit_seal_failed", "1 if the last attempt to seal audit entries or to make room for them failed, otherwise 0.")
	outboxUpload     = desc("hostcheck_audit_upload_failed", "1 if the last upload of audit entries to this store failed, otherwise 0.", "sink")
	outboxWaiting    = desc("hostcheck_audit_upload_waiting_pieces", "Number of pieces of the audit log that wait for the upload to this store.", "sink")
	outboxLostPieces = desc("hostcheck_audit_lost_pieces_total", "Number of pieces that were deleted from the audit partition without a copy.")
	outboxLostBytes  = desc("hostcheck_audit_lost_bytes_total", "Bytes of audit entries that were deleted from the audit partition before they were sealed.")
	outboxLostAt     = desc("hostcheck_audit_lost_timestamp_seconds", "Unix time at which audit entries were last lost. Absent if none were.")
)

var outboxDescs = []*prometheus.Desc{outboxWritten, outboxSealing, outboxStores, outboxOnlyHere, outboxFailed, outboxUpload, outboxWaiting,
	outboxLostPieces, outboxLostBytes, outboxLostAt}

// SetOutbox replaces the state of the audit log's outbox; nil: unknown.
func (e *Exporter) SetOutbox(s *outbox.Status) { e.outbox.Store(s) }

func (e *Exporter) collectOutbox(ch chan<- prometheus.Metric) {
	s := e.outbox.Load()
	if s == nil {
		return
	}
	timestamp := func(d *prometheus.Desc, t time.Time) {
		if !t.IsZero() {
			ch <- newGauge(d, seconds(t))
		}
	}
	timestamp(outboxWritten, s.At)
	timestamp(outboxOnlyHere, s.OnlyHereSince)
	timestamp(outboxLostAt, s.LostAt)
	ch <- newGauge(outboxSealing, boolValue(s.Sealing))
	ch <- newGauge(outboxStores, float64(len(s.Stores)))
	ch <- newGauge(outboxFailed, boolValue(s.Error != ""))
	ch <- prometheus.MustNewConstMetric(outboxLostPieces, prometheus.CounterValue, float64(s.LostPieces))
	ch <- prometheus.MustNewConstMetric(outboxLostBytes, prometheus.CounterValue, float64(s.LostBytes))
	for _, store := range s.Stores {
		ch <- newGauge(outboxUpload, boolValue(store.Error != ""), store.Name)
		ch <- newGauge(outboxWaiting, float64(store.Waiting), store.Name)
	}
}
