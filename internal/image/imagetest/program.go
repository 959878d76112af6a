package imagetest

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
)

// Program returns the path of a static program for a machine, named hostcheck, that has a header and no code. A test's own executable does not do: it
// is linked dynamically where cgo is on.
func Program(t testing.TB, machine elf.Machine) string {
	t.Helper()
	header, err := binary.Append(nil, binary.LittleEndian, elf.Header64{
		Ident: [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
		Type:  uint16(elf.ET_EXEC), Machine: uint16(machine), Version: uint32(elf.EV_CURRENT), Ehsize: 64,
	})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "hostcheck")
	if err := os.WriteFile(path, header, 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

// MissingLibrary is a shared library that no distribution has.
const MissingLibrary = "libq.so.6"

// ProgramWithoutLibrary returns the path of a copy of this host's cat(1) that needs [MissingLibrary] in place of the C library.
func ProgramWithoutLibrary(t testing.TB) string {
	t.Helper()
	cat, err := os.ReadFile("/bin/cat")
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "vault")
	if err := os.WriteFile(path, bytes.ReplaceAll(cat, []byte("libc.so.6"), []byte(MissingLibrary)), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}
