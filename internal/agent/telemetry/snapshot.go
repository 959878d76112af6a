package telemetry

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Snapshots is the result of the last run of hostcheck snapshot.
type Snapshots struct {
	At      time.Time     // when the run last made progress
	Active  bool          // this was the active node; otherwise the sinks are as at the last run in which it was
	Failed  bool          // the run failed before it reached a sink
	Seconds float64       // duration of the last snapshot; 0: none since the boot
	Sinks   []SnapshotsOf // in the order of node.hcl
}

// SnapshotsOf describes the newest verified archive of one sink. A zero time is unknown.
type SnapshotsOf struct {
	Sink            string
	Archive         string
	Seal, KeyID     string // seal type and key that a restore needs; no secret
	Taken, Verified time.Time
	Bytes           int64 // encrypted
	Failed          bool  // in the last run
	Restored        time.Time
	RestoreFailed   bool           // the last restore test failed
	Ignored         map[string]int // archives that are neither counted nor deleted, by reason
}

var (
	snapshotActive   = desc("hostcheck_snapshot_active", "1 if this was the active node in the last run of hostcheck snapshot, otherwise 0.")
	snapshotRun      = desc("hostcheck_snapshot_last_run_timestamp_seconds", "Unix time of the last run of hostcheck snapshot.")
	snapshotFailing  = desc("hostcheck_snapshot_run_failed", "1 if the last run of hostcheck snapshot failed before it reached a sink, otherwise 0.")
	snapshotDuration = desc("hostcheck_snapshot_duration_seconds", "Duration of the last snapshot, in seconds.")
	snapshotTaken    = desc("hostcheck_snapshot_taken_timestamp_seconds", "Unix time at which the newest verified snapshot in the sink was taken.", "sink")
	snapshotVerified = desc("hostcheck_snapshot_verified_timestamp_seconds", "Unix time at which the newest snapshot in the sink was read back and verified.", "sink")
	snapshotSize     = desc("hostcheck_snapshot_size_bytes", "Size of the newest verified snapshot in the sink, in bytes.", "sink")
	snapshotFailed   = desc("hostcheck_snapshot_failed", "1 if the last run failed for this sink, otherwise 0.", "sink")
	snapshotInfo     = desc("hostcheck_snapshot_info", "Newest verified snapshot in the sink, with the seal type and key that a restore needs. The value is always 1.", "sink", "archive", "seal", "key_id")
	snapshotRestored = desc("hostcheck_snapshot_restored_timestamp_seconds", "Unix time of the last successful restore test of a snapshot from this sink.", "sink")
	snapshotIgnored  = desc("hostcheck_snapshot_ignored_archives", "Number of backups with the cluster's name in the sink that are neither counted nor deleted.", "sink", "reason")
	restoreFailed    = desc("hostcheck_snapshot_restore_failed", "1 if the last restore test of a snapshot from this sink failed, otherwise 0.", "sink")
)

var snapshotDescs = []*prometheus.Desc{snapshotActive, snapshotRun, snapshotFailing, snapshotDuration, snapshotTaken, snapshotVerified, snapshotSize, snapshotFailed,
	snapshotInfo, snapshotRestored, restoreFailed, snapshotIgnored}

// SetSnapshots replaces the result.
func (e *Exporter) SetSnapshots(s Snapshots) {
	e.snapshots.Store(&s)
	e.notifyPush()
}

func (s *Snapshots) collect(ch chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		ch <- newGauge(d, value, labels...)
	}
	timestamp := func(d *prometheus.Desc, t time.Time, labels ...string) {
		if !t.IsZero() {
			gauge(d, seconds(t), labels...)
		}
	}
	gauge(snapshotActive, boolValue(s.Active))
	timestamp(snapshotRun, s.At)
	gauge(snapshotFailing, boolValue(s.Failed))
	if s.Seconds > 0 {
		gauge(snapshotDuration, s.Seconds)
	}
	for _, k := range s.Sinks {
		gauge(snapshotFailed, boolValue(k.Failed), k.Sink)
		timestamp(snapshotTaken, k.Taken, k.Sink)
		timestamp(snapshotVerified, k.Verified, k.Sink)
		if k.Archive != "" {
			gauge(snapshotSize, float64(k.Bytes), k.Sink)
			gauge(snapshotInfo, 1, k.Sink, k.Archive, k.Seal, k.KeyID)
		}
		for reason, n := range k.Ignored {
			gauge(snapshotIgnored, float64(n), k.Sink, reason)
		}
		timestamp(snapshotRestored, k.Restored, k.Sink)
		if k.RestoreFailed || !k.Restored.IsZero() {
			gauge(restoreFailed, boolValue(k.RestoreFailed), k.Sink)
		}
	}
}
