package rack

import (
	"context"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/operate/removal"
)

// This file saves the audit log of a machine that is erased. Its node is gone once the power is cut.

// doomed describes the machine with a status, which is nil if its node does not answer.
func (m *machine) doomed(status *operator.NodeStatus) (removal.Machine, error) {
	d := removal.Machine{Name: m.Name, Host: m.Address, Status: status}
	if !d.HasAuditLog() {
		return d, nil
	}
	n, err := m.rack.Node(m.Address)
	d.Node = n
	return d, err
}

// auditWarnings says which entries the erasure loses.
func (m *machine) auditWarnings(e Erasure) []string {
	if e.Audit == nil || e.Announced || (m.node == nil && !m.record.hasSecrets()) {
		return nil
	}
	return removal.AuditWarnings([]removal.Machine{{Name: m.Name, Status: m.node}})
}

func (m *machine) saveAudit(ctx context.Context, e Erasure) error {
	if e.Audit == nil {
		return nil
	}
	d, err := m.doomed(m.node)
	if err != nil {
		return err
	}
	return e.Audit.Save(ctx, d)
}

// closeAudit precedes the power cut. It leaves the server of a member running if nothing shows that the BMC is this
// machine's, because the cluster could then lose two members at once.
func (m *machine) closeAudit(ctx context.Context, e Erasure, isMember bool) error {
	if e.Audit == nil {
		return nil
	}
	var status *operator.NodeStatus
	if m.node != nil {
		status, _ = m.ask(ctx) // Close refuses if the node has fallen silent.
	}
	d, err := m.doomed(status)
	if err != nil {
		return err
	}
	mayCutAnother := m.bmc != nil && !m.identified()
	if isMember && mayCutAnother && d.HasAuditLog() {
		m.say("warning: its BMC does not identify it, so its server runs until the power is cut, and its last audit entries may be lost")
		return e.Audit.Save(ctx, d)
	}
	return e.Audit.Close(ctx, d)
}

// resumeServer starts a server that closeAudit has stopped, after an erasure has failed before the power was cut.
func (m *machine) resumeServer(ctx context.Context, e Erasure) error {
	wasRunning := m.node != nil && m.node.Server.State != operator.ServerDown
	if e.Audit == nil || !wasRunning {
		return nil
	}
	ctx, cancel := cleanupContext(ctx)
	defer cancel()
	now, _ := m.ask(ctx) // A machine that is off starts its server when it boots.
	d, err := m.doomed(now)
	if err != nil || !d.HasAuditLog() || now.Node != m.node.Node || now.Server.State != operator.ServerDown {
		return err
	}
	m.say("starting its server again")
	return d.StartServer(ctx)
}
