package telemetry

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/node/expiry"
)

// The limits of the alerts in docs/monitoring.
const (
	eventWindow     = 15 * time.Minute
	failureWindow   = 5 * time.Minute
	verifiedWithin  = 5 * time.Minute
	watchedWithin   = 2 * time.Minute
	writtenWithin   = 30 * time.Minute
	shippedWithin   = time.Minute
	fillingHorizon  = 4 * expiry.Day
	fillingFromFree = 0.75
)

// warnings collects what the metrics say at one moment.
type warnings struct {
	*Exporter
	now  time.Time
	list []operator.Warning
}

// Warnings returns the conditions of the alerts for which the node's status has no other field. It does not wait as the
// alerts do.
func (e *Exporter) Warnings(now time.Time) []operator.Warning {
	w := &warnings{Exporter: e, now: now}
	w.checkRootTokens()
	w.checkAuditDevices()
	w.checkOutbox()
	w.checkControls()
	w.checkLogins()
	w.checkMembership()
	w.checkDataDisk()
	w.checkBackups()
	w.checkShipping()
	w.checkRelease()
	return w.list
}

func (w *warnings) add(alert, topic, format string, args ...any) {
	w.list = append(w.list, operator.Warning{Alert: "Strongroom" + alert, Topic: topic, Text: fmt.Sprintf(format, args...)})
}

func (w *warnings) isOlder(t time.Time, limit time.Duration) bool { return w.now.Sub(t) > limit }

func (w *warnings) checkRootTokens() {
	r := w.roots.Load()
	if r == nil {
		return
	}
	if !w.isOlder(r.Last, eventWindow) {
		w.add("RootTokenUsed", "root-token-used", "a root token was used or created at %s", r.Last.UTC().Format(time.RFC3339))
	}
	if w.isOlder(r.Watched, watchedWithin) {
		w.add("AuditUnwatched", "root-token-used", "the audit log is not being searched for root tokens")
	}
	if r.Unreadable > 0 {
		w.add("AuditUnwatched", "root-token-used", "lines of the audit log could not be searched for root tokens (%d since the boot)", r.Unreadable)
	}
}

func (w *warnings) checkAuditDevices() {
	from := w.now.Add(-failureWindow)
	if w.failures.roseAfter(requestFailures, from) || w.failures.roseAfter(responseFailures, from) {
		w.add("AuditBlocked", "audit-devices", "the server has refused requests, because all audit devices have failed")
	}
	if w.failures.roseAfter(sinkFailures, from) {
		w.add("AuditSinkFails", "audit-devices", "an audit device has failed")
	}
	if a := w.audit.Load(); a != nil && w.wasActive.Load() && !a.Written.IsZero() && w.isOlder(a.Written, writtenWithin) {
		w.add("AuditFileSilent", "audit-devices", "nothing has been written to the audit file since %s", a.Written.UTC().Format(time.RFC3339))
	}
}

func (w *warnings) checkOutbox() {
	s := w.outbox.Load()
	if s == nil {
		return
	}
	for _, store := range s.Stores {
		if store.Error != "" {
			w.add("AuditUploadFails", "audit-trail", "the last upload of audit entries to %s has failed", store.Name)
		}
	}
}

func (w *warnings) checkControls() {
	// Autopilot's health changes whenever another member restarts.
	controls := slices.DeleteFunc(w.drift.since(w.now.Add(-eventWindow)), func(id string) bool { return id == "api-autopilot-healthy" })
	if len(controls) > 0 {
		w.add("Drift", "drift", "these controls have stopped passing in the last 15 minutes: %s", strings.Join(controls, ", "))
	}
	d := w.Report()
	if d == nil {
		return
	}
	if w.isOlder(d.Started, verifiedWithin) {
		w.add("AgentSilent", "node-down", "the agent has not verified the node since %s", d.Started.UTC().Format(time.RFC3339))
	}
	for _, c := range d.Controls {
		if c.ID == "api-audit-devices-two" && c.Outcome == control.Fail {
			w.add("AuditDeviceMissing", "unopened-audit-device", "the server lacks an audit device (%s)", c.ID)
		}
	}
}

func (w *warnings) checkLogins() {
	if usesFallback(w.Expiring()) {
		w.add("FallbackCertificate", "renew-certificates", "the issuer has not replaced the node's fallback certificate")
	}
	if o := w.operator.Load(); o != nil {
		c, _ := operator.ReadCounters(o.path) // The metrics lack them too.
		if c != nil && !w.isOlder(c.LastRefusal, eventWindow) {
			w.add("OperatorRefused", "operator-api", "the operator's API has refused a client in the last 15 minutes")
		}
	}
	r := w.roles.Load()
	if r == nil {
		return
	}
	if j := w.Join(); !r.Readable && (j == nil || j.State == JoinReady) {
		w.add("RolesUnreadable", "lost-logins", "the agent cannot read the login roles")
	}
	for _, s := range r.States {
		if s.Missing > 0 {
			w.add("RoleLacksCA", "login-roles", "the login role %s lacks a CA that the node uses", s.Role)
		}
	}
}

func (w *warnings) checkMembership() {
	if j := w.Join(); j != nil && j.SealChange != "" {
		w.add("SealChangeUnfinished", "change-seal", "the change of the seal has not been finished")
	}
	held := []string{"blind", "leaving", "retired"}
	if r := w.retiring.Load(); r != nil && slices.Contains(held, r.State) {
		w.add("RetirementHeld", "retirement", "the node's retirement is in the state %s", r.State)
	}
}

func (w *warnings) checkDataDisk() {
	storage := w.readStorage()
	data, isKnown := storage.Filesystems["data"]
	if !isKnown {
		return
	}
	isUsed := float64(data.Available) < fillingFromFree*float64(data.Size)
	if isUsed && w.dataTrend.fillsWithin(fillingHorizon, w.now, data) {
		w.add("DataPartitionFillingUp", "disk-alerts", "the data partition will be full within four days")
	}
	needed := 2 * storage.Database
	for _, sink := range w.activeSinks() {
		needed = max(needed, 4*uint64(sink.Bytes))
	}
	if data.Available < needed {
		w.add("RestoreNeedsRoom", "disk-alerts", "the data partition has too little room for a restore")
	}
}

// activeSinks returns none on a standby, whose figures are old.
func (w *warnings) activeSinks() []SnapshotsOf {
	if s := w.snapshots.Load(); s != nil && s.Active {
		return s.Sinks
	}
	return nil
}

func (w *warnings) checkBackups() {
	if s := w.snapshots.Load(); s != nil && s.Failed {
		w.add("SnapshotFailing", "backup-fails", "the last backup has failed")
	}
	hasBackup := func(sink SnapshotsOf) bool { return !sink.Verified.IsZero() }
	if sinks := w.activeSinks(); len(sinks) > 0 && !slices.ContainsFunc(sinks, hasBackup) {
		w.add("SnapshotNone", "backup-fails", "no store has a backup of the cluster")
	}
	for _, sink := range w.activeSinks() {
		if sink.Failed {
			w.add("SnapshotFailing", "backup-fails", "the last backup to %s has failed", sink.Sink)
		}
		if hasBackup(sink) && w.isOlder(sink.Verified, expiry.Day) {
			w.add("SnapshotOld", "backup-fails", "the newest backup in %s is older than a day", sink.Sink)
		}
		if sink.RestoreFailed {
			w.add("RestoreFailed", "restore-test", "the last restore test of a backup in %s has failed", sink.Sink)
		}
		for _, reason := range slices.Sorted(maps.Keys(sink.Ignored)) {
			if count := sink.Ignored[reason]; count > 0 {
				w.add("SnapshotIgnored", "backup-fails", "%s contains backups that are left alone (%d: %s)", sink.Sink, count, reason)
			}
		}
	}
}

func (w *warnings) checkShipping() {
	if s := w.shipping.Load(); s != nil && s.Newest.Sub(s.Shipped) > shippedWithin {
		w.add("JournalNotShipped", "logs", "the log receiver has not acknowledged the latest entries of the journal")
	}
}

func (w *warnings) checkRelease() {
	s := w.server.Load()
	switch {
	case s == nil:
	case s.Support == SupportEnded:
		w.add("ServerUnsupported", "old-images", "the support of the server's release %s has ended, so it gets no more fixes", s.Version)
	case s.Support == SupportUnknown:
		w.add("ServerUnsupported", "old-images", "it is not known whether the server's release %s still has support", s.Version)
	}
}
