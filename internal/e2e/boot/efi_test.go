//go:build boot

package boot

import (
	"bytes"
	"debug/pe"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// efiDisk is a disk with a single EFI program.
func efiDisk(t *testing.T, program []byte) *qemu.Disk {
	t.Helper()
	dir := t.TempDir()
	efi, whole := filepath.Join(dir, "program.efi"), filepath.Join(dir, "efi.raw")
	if err := os.WriteFile(efi, program, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(whole, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(whole, 64<<20); err != nil {
		t.Fatal(err)
	}
	for _, argv := range [][]string{
		{"mkfs.vfat", "-F", "32", "-s", "1", whole}, {"mmd", "-i", whole, "::/EFI", "::/EFI/BOOT"}, {"mcopy", "-i", whole, efi, "::/EFI/BOOT/BOOTX64.EFI"},
	} {
		if err := run(t.Context(), argv[0], argv[1:]...); err != nil {
			t.Fatal(err)
		}
	}
	return newDisk(t, whole)
}

// flipped is a program with one byte of a section changed.
func flipped(t *testing.T, program []byte, name string) []byte {
	t.Helper()
	section := must.Get(pe.NewFile(bytes.NewReader(program))).Section(name)
	if section == nil {
		t.Fatalf("no section %s", name)
	}
	changed := bytes.Clone(program)
	changed[section.Offset+section.VirtualSize/2] ^= 1
	return changed
}

// unsigned removes the signature of a program.
func unsigned(t *testing.T, program []byte) []byte {
	t.Helper()
	f, err := pe.NewFile(bytes.NewReader(program))
	if err != nil {
		t.Fatal(err)
	}
	table := f.OptionalHeader.(*pe.OptionalHeader64).DataDirectory[pe.IMAGE_DIRECTORY_ENTRY_SECURITY]
	if table.Size == 0 {
		t.Fatal("the program is not signed")
	}
	b := bytes.Clone(program[:table.VirtualAddress])
	const directories, entry = 112, 8 // in the optional header, which follows the PE and the file header
	at := int(binary.LittleEndian.Uint32(b[0x3c:])) + 4 + 20 + directories + pe.IMAGE_DIRECTORY_ENTRY_SECURITY*entry
	clear(b[at:][:entry])
	return b
}

func signed(t *testing.T, id secureboot.Identity, program []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := id.SignProgram(&b, bytes.NewReader(program)); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}
