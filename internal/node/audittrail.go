package node

import (
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/stored"
)

// AuditTrailPath is the [AuditTrail] that configure writes.
const AuditTrailPath = "/run/hostcheck/audit-trail.json"

// AuditTrail is the part of the [Identity] that the sealing of the audit log needs. Every account may read it.
type AuditTrail struct {
	Cluster    string        `json:"cluster"`
	NodeID     string        `json:"node_id"`
	Recipients []string      `json:"recipients,omitempty"`
	Stores     []string      `json:"stores,omitempty"` // the names of the object stores
	KeepFor    time.Duration `json:"keep_for,omitempty"`
}

var auditTrailFormat = stored.Format[AuditTrail]{Schema: "strongroom.audit-trail/v1"}

// AuditTrail returns the settings of this node's audit trail.
func (id Identity) AuditTrail() AuditTrail {
	trail := AuditTrail{Cluster: id.ClusterName, NodeID: id.NodeID}
	if id.Snapshot == nil {
		return trail
	}
	trail.Recipients = id.Snapshot.Recipients
	trail.KeepFor = id.Snapshot.KeepAuditFor
	for _, store := range id.Snapshot.ObjectStores() {
		trail.Stores = append(trail.Stores, store.Name())
	}
	return trail
}

// IsOn reports whether entries are sealed, which requires a snapshot block.
func (t AuditTrail) IsOn() bool { return len(t.Recipients) > 0 }

// Write replaces the file [AuditTrailPath] below root.
func (t AuditTrail) Write(root string) error {
	return auditTrailFormat.WriteFile(filepath.Join(root, AuditTrailPath), t, 0o644)
}

// ReadAuditTrail reads the file [AuditTrailPath] below root. It does not exist until the node is configured.
func ReadAuditTrail(root string) (AuditTrail, error) {
	return auditTrailFormat.ReadFile(filepath.Join(root, AuditTrailPath))
}
