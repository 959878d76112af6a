// Package image assembles the golden image rootless, and is the layer of everything from a list of packages to a
// verified artifact.
//
// A Debian tree grows in a memory file system that only the bake's own namespaces can see; the overlay and the binaries go
// onto it, and from that come a read-only root file system, its dm-verity hash tree, an initrd, a unified kernel image and a GPT
// disk. Nothing is mounted on the host; no loop device, virtual machine or SSH is needed. Packer is unknown here: internal/plugin
// calls one method per step.
//
// Its inputs come from download (a verified release of Vault or OpenBao) and lock (pinned packages). Its outputs beside the
// disk come from sbom, statement (a signed in-toto attestation), measure (expected TPM registers), secureboot, netboot and
// ova. The packages inspect, leaks and scan check a finished image.
package image
