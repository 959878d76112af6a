package qemu

import (
	"bytes"
	"encoding/binary"

	"github.com/strongroom/strongroom/internal/image/secureboot/ovmf"
)

// SecureBoot has the firmware enforce Secure Boot with these keys enrolled.
type SecureBoot = ovmf.Keys

// This build of OVMF writes its variables in system management mode only, which the guest's kernel cannot enter.
const firmwareCodeSecure = "/usr/share/OVMF/OVMF_CODE_4M.secboot.fd"

// enrol adds the keys of Secure Boot and the boot entry to an empty variable store.
func (c Config) enrol(empty []byte) ([]byte, error) {
	store, err := ovmf.NewStore(empty)
	if err != nil {
		return nil, err
	}
	if c.SecureBoot != nil {
		store.Enrol(*c.SecureBoot)
	}
	if c.LoaderArguments != "" {
		store.SetBootEntry(bootEntry(c.LoaderArguments))
	}
	return store.Bytes()
}

// diskSlot is the PCI slot of the first disk, named by the boot entry.
const diskSlot = 0x10

// bootEntry is an EFI_LOAD_OPTION for the fallback boot loader of the first disk, with arguments.
func bootEntry(arguments string) []byte {
	const active = 1
	node := func(kind, sub byte, content []byte) []byte {
		return append(binary.LittleEndian.AppendUint16([]byte{kind, sub}, uint16(4+len(content))), content...)
	}
	path := bytes.Join([][]byte{
		node(2, 1, []byte{0xd0, 0x41, 0x03, 0x0a, 0, 0, 0, 0}), // PciRoot(0)
		node(1, 1, []byte{0, diskSlot}),
		node(4, 4, ovmf.String("\\EFI\\BOOT\\BOOTX64.EFI")),
		node(0x7f, 0xff, nil),
	}, nil)
	b := binary.LittleEndian.AppendUint32(nil, active)
	b = binary.LittleEndian.AppendUint16(b, uint16(len(path)))
	return bytes.Join([][]byte{b, ovmf.String("entry of a stranger"), path, ovmf.String(arguments)}, nil)
}
