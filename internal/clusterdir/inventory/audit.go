package inventory

import (
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// compareAuditDevices refuses a machine that could not become active after another one of its cluster.
func (inv *Inventory) compareAuditDevices(product server.Product) {
	for i, m := range inv.Machines {
		declared := render.DeclaredAudit(product, m.Config.Audit)
		for _, other := range inv.Machines[:i] {
			conflicts := auditdevice.Conflicts(declared, render.DeclaredAudit(product, other.Config.Audit))
			if len(conflicts) > 0 && other.Config.ClusterName == m.Config.ClusterName {
				m.at.Fail(m.at.Start(), "move the audit blocks into the shared node block",
					"%s and %s declare the audit device %s differently, so only one of them could ever be active",
					other.Name, m.Name, conflicts[0].Path)
				return
			}
		}
	}
}
