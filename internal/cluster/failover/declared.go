package failover

import (
	"cmp"
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// ReadAuditOrigins finds out which audit devices of OpenBao were enabled through the API. Without that, every device
// counts as declared.
func (n Needs) ReadAuditOrigins(ctx context.Context, read vault.Reader) error {
	return n.devices.ReadOrigins(ctx, read)
}

// WithAuditDevices returns the same needs with other audit devices.
func (n Needs) WithAuditDevices(devices auditdevice.Table) Needs {
	n.devices = devices
	return n
}

// ConflictsWith reports whether OpenBao refuses to become active with the declared devices.
func (n Needs) ConflictsWith(declared auditdevice.Table) bool {
	return len(auditdevice.Conflicts(declared, n.devices)) > 0
}

// auditConflicts returns the declared devices with which OpenBao refuses to become active.
func (n Needs) auditConflicts(node Node) (found []Obstacle) {
	for _, c := range auditdevice.Conflicts(node.Declared, n.devices) {
		found = append(found, Obstacle{Kind: Audit, Reason: c.Reason, Hint: c.Hint, Fatal: true})
	}
	return found
}

// auditChanges returns what would go wrong when OpenBao adds and removes devices to match its configuration.
func (n Needs) auditChanges(ctx context.Context, node Node) []Obstacle {
	if len(node.Declared) == 0 || n.Unread[Audit] != "" {
		return nil
	}
	found := node.cannotAdd(ctx, n.devices)
	for _, path := range auditdevice.Lost(node.Declared, n.devices) {
		found = append(found, Obstacle{Kind: Audit,
			Reason: "the node would remove the audit device " + path + ", which it does not declare",
			Hint: "declare the device in node.hcl; if it is to go, or stays because it was enabled through the API, " +
				`add tolerate = ["audit"] to the join block, and run imagebuild rollout --tolerate audit`})
	}
	return found
}

// cannotAdd returns the new devices that would not accept OpenBao's test message.
func (node Node) cannotAdd(ctx context.Context, stored auditdevice.Table) (found []Obstacle) {
	for _, path := range node.Declared.Paths() {
		if !stored.Has(path) && node.cannotConnect(ctx, node.Declared[path]) {
			found = append(found, Obstacle{Kind: Audit, Fatal: true,
				Reason: "the node cannot connect to the socket of its new audit device " + path,
				Hint:   "start the receiver, or correct the audit block or firewall.egress in node.hcl"})
		}
	}
	return found
}

// cannotConnect reports whether a device is a socket that the node has tried in vain. The error is left out, because it
// contains an address and anybody may read /healthz.
func (node Node) cannotConnect(ctx context.Context, d auditdevice.Device) bool {
	if d.Type != "socket" || node.Connect == nil {
		return false
	}
	return node.Connect(ctx, cmp.Or(d.Options["socket_type"], "tcp"), d.Options["address"]) != nil
}

// replaces reports whether the node would put a new device of the same type in the place of a stored one.
func (node Node) replaces(path string, stored auditdevice.Table) bool {
	successor := node.Declared.PathOfType(stored[path].Type)
	return successor != "" && !stored.Has(successor) && !stored[path].ByAPI
}

// removal says how to remove a device from the cluster.
func (node Node) removal(path string) string {
	if node.Server.ID == "openbao" {
		return "remove the block of " + path + " from every member's configuration, or if it has none, run: " +
			"bao audit disable " + path
	}
	return "run: vault audit disable " + path
}

// CheckDeclared returns an error if OpenBao could not become active on this machine with the declared devices.
func CheckDeclared(ctx context.Context, declared, stored auditdevice.Table) error {
	if err := auditdevice.Check(declared, stored); err != nil {
		return err
	}
	node := Node{Declared: declared, Connect: connect}
	if found := node.cannotAdd(ctx, stored); len(found) > 0 {
		return hints.With(errors.New(found[0].Reason), found[0].Hint)
	}
	return nil
}
