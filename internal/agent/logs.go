package agent

import (
	"errors"

	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
)

// exportLogs exports the state of this node's logs.
func (a *Agent) exportLogs() {
	a.exportAudit()
	a.exportRootTokens()
	a.exportShipping()
	a.exportOutbox()
}

func (a *Agent) exportOutbox() {
	if a.Outbox == nil {
		return
	}
	status, err := outbox.ReadStatus(a.Outbox.Root)
	a.Exporter.SetOutbox(status)
	if err == nil {
		a.outboxError.changed("")
	} else if a.outboxError.changed(err.Error()) {
		a.Log.Error("cannot read the status of the audit log's outbox", "error", err)
	}
}

// exportShipping exports the backlog of log shipping, in images that have it.
func (a *Agent) exportShipping() {
	if !a.ShipsLogs {
		return
	}
	b, err := logs.ReadBacklog(logs.JournalDirectory, logs.UploadState)
	audit, auditErr := logs.ReadAuditBacklog(logs.AuditJournalHeader, logs.AuditUploadState)
	b = b.With(audit)
	if err := errors.Join(err, auditErr); err != nil {
		a.Exporter.SetShipping(nil)
		if a.shippingError.changed(err.Error()) {
			a.Log.Error("cannot determine the backlog of log shipping", "error", err)
		}
		return
	}
	a.shippingError.changed("")
	a.Exporter.SetShipping(&telemetry.Shipping{Newest: b.Newest, Shipped: b.Shipped, Backlog: b.Entries})
}

// exportRootTokens exports the counters of hostcheck audit-watch.
func (a *Agent) exportRootTokens() {
	if a.RootTokens == "" {
		return
	}
	seen, err := logs.ReadCounters(a.RootTokens)
	if err != nil {
		a.Exporter.SetRootTokens(nil)
		if a.rootTokenError.changed(err.Error()) {
			a.Log.Error("cannot read the counters of root tokens", "error", err)
		}
		return
	}
	a.rootTokenError.changed("")
	if seen != nil {
		a.Exporter.SetRootTokens(&telemetry.RootTokens{Watched: seen.At, Uses: seen.Uses, Made: seen.Made, Last: seen.LastUse, Unreadable: seen.Unreadable})
	}
}

func (a *Agent) exportAudit() {
	audit, err := logs.ReadAudit(a.Server.Audit)
	if err != nil {
		a.Exporter.SetAuditLog(nil)
		if a.auditError.changed(err.Error()) {
			a.Log.Error("cannot read the state of the audit log", "error", err)
		}
		return
	}
	a.auditError.changed("")
	a.Exporter.SetAuditLog(&telemetry.AuditLog{Size: audit.Size, Available: audit.Available, Written: audit.Written})
}
