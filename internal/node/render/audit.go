package render

import (
	"maps"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// AuditDevices merges the devices of node.hcl into the two that every server has. They are of different types, because
// a server that can write to no audit device refuses every request. All members of a cluster have the same devices.
func AuditDevices(p server.Product, configured []node.AuditDevice) []node.AuditDevice {
	devices := []node.AuditDevice{
		{Type: "file", Options: map[string]string{"file_path": p.Audit + "/audit.log"}},
		{Type: "syslog", Options: map[string]string{"tag": p.ID + "-audit"}}, // received by hostcheck-syslog.service
	}
next:
	for _, d := range configured {
		for i := range devices {
			if devices[i].Type == d.Type {
				devices[i].Name = d.Name
				maps.Copy(devices[i].Options, d.Options)
				continue next
			}
		}
		devices = append(devices, d)
	}
	return devices
}

// DeclaredAudit returns the devices that the server's configuration declares, given those of node.hcl or of an identity.
// It is nil for Vault, which declares none.
func DeclaredAudit(p server.Product, configured []node.AuditDevice) auditdevice.Table {
	if p.ID != "openbao" {
		return nil
	}
	declared := auditdevice.Table{}
	for _, d := range AuditDevices(p, configured) {
		declared[auditdevice.PathOf(d.Path())] = auditdevice.Device{Type: d.Type, Options: d.Options}
	}
	return declared
}
