package qemu

import (
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/secureboot/ovmf"
)

// Architectures of machines.
const (
	AMD64 = "amd64"
	ARM64 = "arm64"
)

// platform is how QEMU emulates the machines of one architecture.
type platform struct {
	program, pkg    string // QEMU, and its Debian package
	machine         string
	code, variables string // UEFI firmware; the guest writes the variables, so each machine has a copy
	firmware        string // its Debian package
}

var platforms = map[string]platform{
	AMD64: {
		program: "qemu-system-x86_64", pkg: "qemu-system-x86",
		// smbios-entry-point-type=64: the 32-bit entry point limits all tables to 64 KiB, less than a few certificate chains.
		machine: "q35,smbios-entry-point-type=64",
		code:    "/usr/share/OVMF/OVMF_CODE_4M.fd", variables: ovmf.EmptyStore, firmware: "ovmf",
	},
	ARM64: {
		program: "qemu-system-aarch64", pkg: "qemu-system-arm",
		machine: "virt",
		code:    "/usr/share/AAVMF/AAVMF_CODE.fd", variables: "/usr/share/AAVMF/AAVMF_VARS.fd", firmware: "qemu-efi-aarch64",
	},
}

// platform returns that of a machine, unless it lacks what the configuration asks for.
func (c Config) platform() (platform, error) {
	p, ok := platforms[c.Architecture]
	switch {
	case !ok:
		return platform{}, fmt.Errorf("no virtual machine for the architecture %q", c.Architecture)
	case c.Architecture == ARM64 && (c.BIOS || c.SecureBoot != nil || c.TPM != nil):
		return platform{}, hints.With(errors.New("a virtual machine for arm64 has no BIOS, Secure Boot or TPM"),
			"test these with an image for amd64")
	}
	return p, nil
}
