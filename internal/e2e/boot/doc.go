// Package boot bakes images and boots them in QEMU, to test what only a boot can show: the firmware, the kernel, systemd,
// AppArmor and the firewall. Its tests need the build tag boot.
package boot
