package measure

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"unicode/utf16"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/base/eventlog"
)

// Firmware has the Secure Boot settings of a machine, which determine PCR 7. The variables are signature lists, without the four bytes of attributes that
// Linux adds in efivarfs.
type Firmware struct {
	Name       string
	SecureBoot bool
	PK         []byte
	KEK        []byte
	DB         []byte
	DBX        []byte
}

// separator ends the firmware's settings in PCR 7.
const separator = "\x00\x00\x00\x00"

// PCR4 calls [eventlog.PCR4].
func PCR4(programs ...Digest) PCR {
	var digests []eventlog.Digest
	for _, program := range programs {
		digests = append(digests, program)
	}
	return eventlog.PCR4(digests...)
}

// Vendor GUIDs of the variables.
var (
	globalSpace   = uuid.MustParse("8be4df61-93ca-11d2-aa0d-00e098032b8c")
	securitySpace = uuid.MustParse("d719b2cb-3d3a-4596-a3bc-dad00e67656f")
)

// PCR7 returns PCR 7, the measurement of the Secure Boot policy and of the entry in db that has authorised the program. authority is that entry (an
// EFI_SIGNATURE_DATA), or nil if Secure Boot is off.
func (f Firmware) PCR7(authority []byte) PCR {
	state := []byte{0}
	if f.SecureBoot {
		state = []byte{1}
	}
	var p PCR
	for _, v := range []struct {
		space uuid.UUID
		name  string
		value []byte
	}{{globalSpace, "SecureBoot", state}, {globalSpace, "PK", f.PK}, {globalSpace, "KEK", f.KEK}, {securitySpace, "db", f.DB}, {securitySpace, "dbx", f.DBX}} {
		p = extendData(p, variableEvent(v.space, v.name, v.value))
	}
	p = extendData(p, []byte(separator))
	if authority != nil {
		p = extendData(p, variableEvent(securitySpace, "db", authority))
	}
	return p
}

// variableEvent returns a UEFI_VARIABLE_DATA.
func variableEvent(space uuid.UUID, name string, value []byte) []byte {
	units := utf16.Encode([]rune(name))
	b := guid(space)
	b = binary.LittleEndian.AppendUint64(b, uint64(len(units)))
	b = binary.LittleEndian.AppendUint64(b, uint64(len(value)))
	for _, u := range units {
		b = binary.LittleEndian.AppendUint16(b, u)
	}
	return append(b, value...)
}

// guid encodes a GUID for UEFI, with the first three groups in little-endian order.
func guid(u uuid.UUID) []byte {
	return []byte{u[3], u[2], u[1], u[0], u[5], u[4], u[7], u[6], u[8], u[9], u[10], u[11], u[12], u[13], u[14], u[15]}
}

// x509List is EFI_CERT_X509_GUID.
var x509List = uuid.MustParse("a5c059a1-94e4-4aa7-87b5-ab155c2bf072")

// Authority returns the entry of db with a certificate (DER). Most firmware also accepts certificates that were issued by one in db; that is not supported.
func (f Firmware) Authority(certificate []byte) ([]byte, error) {
	const listHeader, owner = 28, 16
	for rest := f.DB; len(rest) > 0; {
		if len(rest) < listHeader {
			return nil, fmt.Errorf("db of %s is truncated in a signature list", f.Name)
		}
		size, header, entry := binary.LittleEndian.Uint32(rest[16:]), binary.LittleEndian.Uint32(rest[20:]), binary.LittleEndian.Uint32(rest[24:])
		if uint64(size) > uint64(len(rest)) || uint64(header) > uint64(size)-listHeader || size < listHeader || entry <= owner {
			return nil, fmt.Errorf("db of %s has a signature list with an invalid size", f.Name)
		}
		entries := rest[listHeader+header : size]
		for ; len(entries) >= int(entry); entries = entries[entry:] {
			if bytes.Equal(rest[:16], guid(x509List)) && bytes.Equal(entries[owner:entry], certificate) {
				return bytes.Clone(entries[:entry]), nil
			}
		}
		rest = rest[size:]
	}
	return nil, fmt.Errorf("db of %s does not have the certificate that signs the image", f.Name)
}
