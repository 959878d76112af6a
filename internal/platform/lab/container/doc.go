// Package container boots the disk of a baked image under systemd-nspawn.
//
// The image's own systemd, units, firewall, gate and agent run unchanged. This package stands in for what comes before
// them on a machine:
//
//	the boot loader  chooses a slot, and reads the root hash from its kernel image (disk.go)
//	dm-verity        verifies the slot's root, which is then unpacked (roots.go)
//	the initrd       mounts the file systems, and shows the node its disk and its seed (engine.sh, initrd.sh)
//
// The process that boots containers must be root, if only in a user namespace, and must own its control group.
// [CommandLine] arranges both.
package container
