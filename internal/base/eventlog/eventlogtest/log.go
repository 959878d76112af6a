// Package eventlogtest writes event logs as firmware does.
package eventlogtest

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The types of events.
const (
	TypeNoAction  = 3
	TypeSeparator = 4
	TypeSetting   = 0x80000001
	TypeProgram   = 0x80000003
	TypeAction    = 0x80000007
	TypeAuthority = 0x800000e0
)

// Event is one measurement.
type Event struct {
	PCR    int
	Type   uint32
	Digest [32]byte
	Data   []byte
}

// Log is a list of events.
type Log []Event

// Measure returns an event whose digest is that of its data.
func Measure(pcr int, kind uint32, data []byte) Event {
	return Event{pcr, kind, sha256.Sum256(data), data}
}

// Action returns the measurement of a text.
func Action(pcr int, text string) Event { return Measure(pcr, TypeAction, []byte(text)) }

// Separator returns the event with which firmware ends its own part of a register.
func Separator(pcr int) Event { return Measure(pcr, TypeSeparator, make([]byte, 4)) }

// Program returns the start of an EFI program with an Authenticode digest.
func Program(digest [32]byte) Event { return Event{4, TypeProgram, digest, []byte("its path")} }

// Variable returns the measurement of a variable into PCR 7.
func Variable(kind uint32, name string, value []byte) Event {
	data := binary.LittleEndian.AppendUint64(make([]byte, 16), uint64(len(name)))
	data = binary.LittleEndian.AppendUint64(data, uint64(len(value)))
	for _, letter := range []byte(name) {
		data = append(data, letter, 0)
	}
	return Measure(7, kind, append(data, value...))
}

// Boot returns the five settings of Secure Boot, the separator, and an event for each entry of db that was used.
func Boot(secure bool, db string, used ...[]byte) Log {
	state := []byte{0}
	if secure {
		state = []byte{1}
	}
	log := Log{
		Variable(TypeSetting, "SecureBoot", state),
		Variable(TypeSetting, "PK", nil),
		Variable(TypeSetting, "KEK", nil),
		Variable(TypeSetting, "db", []byte(db)),
		Variable(TypeSetting, "dbx", nil),
		Separator(7),
	}
	for _, entry := range used {
		log = append(log, Variable(TypeAuthority, "db", append(make([]byte, 16), entry...)))
	}
	return log
}

// Certificate returns a certificate in DER that depends only on the arguments, so that a second boot has the same PCR 7.
func Certificate(name string, serial int64) []byte { return certtest.Fixed(name, serial) }

// PCR returns the value of a register after the events.
func (l Log) PCR(index int) (value [32]byte) {
	for _, e := range l {
		if e.PCR == index {
			value = sha256.Sum256(append(value[:], e.Digest[:]...))
		}
	}
	return value
}

// Bytes encodes the log with the banks SHA-1 and SHA-256.
func (l Log) Bytes() []byte {
	var b []byte
	add := func(fields ...any) {
		for _, field := range fields {
			b = must.Get(binary.Append(b, binary.LittleEndian, field))
		}
	}
	const sha1Bank, sha256Bank, specSize = uint16(4), uint16(11), uint32(37)
	add(uint32(0), uint32(TypeNoAction), [20]byte{}, specSize)
	add([]byte("Spec ID Event03\x00"), uint32(0), []byte{0, 2, 0, 2}, uint32(2), sha1Bank, uint16(20), sha256Bank, uint16(32), byte(0))
	for _, e := range l {
		add(uint32(e.PCR), e.Type, uint32(2), sha1Bank, [20]byte{}, sha256Bank, e.Digest, uint32(len(e.Data)), e.Data)
	}
	return b
}
