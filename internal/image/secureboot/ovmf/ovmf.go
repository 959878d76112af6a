// Package ovmf writes the variables of QEMU's UEFI firmware.
package ovmf

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"unicode/utf16"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/image/secureboot"
)

// EmptyStore is where Debian's package ovmf has the flash of a new machine.
const EmptyStore = "/usr/share/OVMF/OVMF_VARS_4M.fd"

// Namespaces and attributes of UEFI variables.
const (
	globalSpace       = "8be4df61-93ca-11d2-aa0d-00e098032b8c"
	secureEnableSpace = "f0a30bc7-af08-4556-99c4-001009c93a44" // gEfiSecureBootEnableDisableGuid of EDK II
	nonVolatile       = 0x03                                   // and for boot services
)

// Keys are EFI signature lists, as in the enrolment bundle of an image (.esl).
type Keys struct {
	PK, KEK, DB, DBX []byte
}

// Enrol adds the keys, and turns Secure Boot on.
func (s *Store) Enrol(k Keys) {
	for _, v := range []struct {
		secureboot.Variable
		value []byte
	}{{secureboot.DB, k.DB}, {secureboot.DBX, k.DBX}, {secureboot.KEK, k.KEK}, {secureboot.PK, k.PK}} {
		if len(v.value) > 0 {
			s.add(v.Name, v.Space, secureboot.Attributes, v.value)
		}
	}
	s.add("SecureBootEnable", secureEnableSpace, nonVolatile, []byte{1})
}

// String encodes a string as UEFI does: UTF-16, little-endian, null-terminated.
func String(text string) []byte {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text + "\x00")) {
		b = binary.LittleEndian.AppendUint16(b, unit)
	}
	return b
}

// Store is OVMF's flash for variables: a firmware volume with one authenticated variable store (MdeModulePkg/Include/Guid/VariableFormat.h
// of EDK II).
type Store struct {
	flash []byte
	at    int // where the next variable goes
	end   int
}

// gEfiAuthenticatedVariableGuid
var storeID = uuid.MustParse("aaf32c78-947b-439a-a180-2e144ec37792")

// NewStore returns a copy of a flash without variables.
func NewStore(flash []byte) (*Store, error) {
	const headerLengthAt, storeHeader = 48, 28
	if len(flash) < 128 || string(flash[40:44]) != "_FVH" {
		return nil, errors.New("UEFI variable store: not a firmware volume")
	}
	start := int(binary.LittleEndian.Uint16(flash[headerLengthAt:]))
	if start+storeHeader > len(flash) || !bytes.Equal(flash[start:start+16], guidBytes(storeID)) {
		return nil, errors.New("UEFI variable store: not for authenticated variables")
	}
	size := int(binary.LittleEndian.Uint32(flash[start+16:]))
	if size < storeHeader || start+size > len(flash) {
		return nil, errors.New("UEFI variable store: larger than its flash")
	}
	s := &Store{flash: bytes.Clone(flash), at: start + storeHeader, end: start + size}
	if !bytes.Equal(s.flash[s.at:s.at+2], []byte{0xff, 0xff}) {
		return nil, errors.New("UEFI variable store: not empty")
	}
	return s, nil
}

func (s *Store) add(name, space string, attributes uint32, value []byte) {
	const startID, stateAdded = 0x55aa, 0x3f
	text := String(name)
	b := binary.LittleEndian.AppendUint16(nil, startID)
	b = append(b, stateAdded, 0)
	b = binary.LittleEndian.AppendUint32(b, attributes)
	b = append(b, make([]byte, 8+16)...) // monotonic count and timestamp: any update is newer
	b = binary.LittleEndian.AppendUint32(b, 0)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(text)))
	b = binary.LittleEndian.AppendUint32(b, uint32(len(value)))
	b = append(b, guidBytes(uuid.MustParse(space))...)
	b = append(append(b, text...), value...)
	if s.at+len(b) <= s.end {
		copy(s.flash[s.at:], b)
	}
	s.at = (s.at + len(b) + 3) / 4 * 4
}

// Bytes returns the flash.
func (s *Store) Bytes() ([]byte, error) {
	if s.at > s.end {
		return nil, fmt.Errorf("UEFI variable store: full, %d more bytes needed", s.at-s.end)
	}
	return s.flash, nil
}

// guidBytes encodes a GUID as UEFI does: the first three groups are little-endian.
func guidBytes(u uuid.UUID) []byte {
	return []byte{u[3], u[2], u[1], u[0], u[5], u[4], u[7], u[6], u[8], u[9], u[10], u[11], u[12], u[13], u[14], u[15]}
}
