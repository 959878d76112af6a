package removal

import (
	"context"

	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// MemberAudit saves the audit logs of members for a command that knows them only by their ids and hosts.
type MemberAudit struct {
	*Audit
	Session *nodeclient.Session
	// Announced means that a plan has already shown the [AuditWarnings].
	Announced bool
}

// Save is [Audit.Save].
func (a MemberAudit) Save(ctx context.Context, id, host string) error {
	m, isThere := a.find(ctx, id, host)
	if !isThere {
		return ctx.Err()
	}
	if !a.Announced {
		for _, warning := range AuditWarnings([]Machine{m}) {
			a.Say("warning: " + warning)
		}
	}
	return a.Audit.Save(ctx, m)
}

// Close is [Audit.Close]. It leaves another node at the member's address alone.
func (a MemberAudit) Close(ctx context.Context, id, host string) error {
	m, isThere := a.find(ctx, id, host)
	if !isThere {
		return ctx.Err()
	}
	return a.Audit.Close(ctx, m)
}

func (a MemberAudit) find(ctx context.Context, id, host string) (_ Machine, mayBeThere bool) {
	m := Machine{Name: id, Host: host}
	nodes, err := a.Session.Nodes(host)
	if err != nil {
		return m, true
	}
	m.Node = nodes[0]
	status, err := nodeclient.Status(ctx, m.Node)
	if err != nil {
		return m, ctx.Err() == nil
	}
	m.Status = &status
	return m, status.NodeID == id
}
