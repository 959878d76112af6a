package node

// MissedAuditPath contains a [MissedAudit] for hostcheck-syslog.service. Everybody may read it.
const MissedAuditPath = "/run/hostcheck/missed-audit.json"

// MissedAuditDirectory is the store of the pieces with those entries. It is on /var, because the audit partition may be the cause.
const MissedAuditDirectory = "/var/lib/hostcheck-syslog"

// MissedAudit is how a node seals the audit entries that only its second device has received.
type MissedAudit struct {
	Cluster    string   `json:"cluster"`
	NodeID     string   `json:"node_id"`
	Recipients []string `json:"recipients"` // none: the node cannot seal them
}

// MissedAudit chooses the recipients of the backups. Without backups, it chooses those who can open the audit partition.
func (c *Config) MissedAudit() MissedAudit {
	m := MissedAudit{Cluster: c.ClusterName, NodeID: c.NodeID}
	switch {
	case c.Snapshot != nil:
		m.Recipients = c.Snapshot.Recipients
	case c.Recovery != nil:
		m.Recipients = c.Recovery.Recipients
	}
	return m
}
