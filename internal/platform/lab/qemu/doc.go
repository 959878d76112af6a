// Package qemu runs virtual machines in QEMU: UEFI firmware with or without Secure Boot, copy-on-write disks, a TPM, a serial console, and a
// cable to a [network.Network]. It knows nothing of what runs in the guest.
//
// Nothing outlives the process that started it: the kernel kills QEMU and swtpm with it.
package qemu
