// Package rebind binds a node's encrypted partitions to a changed machine. docs/operate/firmware.md#change-the-firmware-or-its-keys has the procedures.
//
// An announcement adds interim key slots, which leave out PCR 7. The first boot with another PCR 7 replaces all slots
// of the TPM with a usual one. Without an announcement, that takes the recovery key.
//
// Anybody with the disk can write to /var and to a LUKS header, or substitute one partition. So only a record inside a
// partition allows the node to bind that partition by itself.
package rebind
