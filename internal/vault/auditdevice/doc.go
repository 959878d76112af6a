// Package auditdevice compares the audit devices that an OpenBao server declares with those that its cluster has stored.
// It also finds the devices that an active server of either product lists but has not opened: see [Unused].
//
// OpenBao 2.4 and later compare the declared devices whenever a server becomes active, and after a restore
// (handleAuditLogSetup in vault/audit.go):
//
//   - The server adds a declared device whose path is new. It fails if that path lies above or below a stored one, or
//     if the device does not accept a test message.
//   - It fails if the device at a declared path was enabled through the API, or differs in any way. Values are compared
//     as text, and a default that is written out differs from one that is left out.
//   - It removes the devices that an earlier active node declared, and that it does not declare itself. Before 2.6 such
//     a device only disappears from the active node's sys/audit. It stays in the storage, where it can cause a
//     conflict, and a standby that answers reads goes on listing it.
//
// A server that fails gives up its leadership, and tries again for ever.
package auditdevice
