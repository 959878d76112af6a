// Package eventlog reads what the firmware has measured about programs and Secure Boot, from its event log in the format
// of the TCG PC Client Platform Firmware Profile.
//
// A register covers only the digests of its events, and their order. Whoever passes the log on can change an event's type
// and data. So this package recognises an event by its data, and only if that data has the event's digest.
package eventlog

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
)

// Path is where Linux shows the log.
const Path = "/sys/kernel/security/tpm0/binary_bios_measurements"

// maxSize limits a log, in bytes. A typical one has less than 100 KiB.
const maxSize = 4 << 20

// Digest is a SHA-256.
type Digest = [sha256.Size]byte

const (
	algorithmSHA256 = 0x000b
	typeNoAction    = 3 // Such an event is not measured. A measured event that claims this type breaks the replay.
)

type event struct {
	digest Digest
	data   []byte // nil if it does not have the digest
}

// is reports whether the event is the measurement of a text. Some firmware includes the terminating NUL.
func (e event) is(text string) bool { return e.measures(text) || e.measures(text+"\x00") }

func (e event) measures(data string) bool { return e.digest == sha256.Sum256([]byte(data)) }

// The profile allows both of these separators. Any other one reports an error of the firmware.
const (
	separator      = "\x00\x00\x00\x00"
	otherSeparator = "\xff\xff\xff\xff"
)

func (e event) isSeparator() bool { return e.measures(separator) || e.measures(otherSeparator) }

func digestsOf(events []event) []Digest {
	var digests []Digest
	for _, e := range events {
		digests = append(digests, e.digest)
	}
	return digests
}

// extendAll returns the value of a register that was reset, and then extended with each digest.
func extendAll(digests []Digest) Digest {
	var value Digest
	for _, digest := range digests {
		value = sha256.Sum256(append(value[:], digest[:]...))
	}
	return value
}

var (
	errDamaged  = errors.New("the event log is truncated or damaged")
	errNoSHA256 = errors.New("the event log contains no SHA-256 digests")
)

// replay returns the events of a register, if they lead to its value.
func replay(log []byte, register uint32, value Digest) ([]event, error) {
	if len(log) == 0 {
		return nil, errors.New("the firmware provides no event log")
	}
	if len(log) > maxSize {
		return nil, fmt.Errorf("the event log is larger than %d bytes", maxSize)
	}
	r := &reader{rest: log}
	sizes := r.header()
	if r.failed {
		return nil, errDamaged
	}
	if sizes[algorithmSHA256] != sha256.Size {
		return nil, errNoSHA256
	}
	var events []event
	for len(r.rest) > 0 {
		index := r.uint32()
		kind := r.uint32()
		e := r.event(sizes)
		if r.failed {
			return nil, errDamaged
		}
		if index == register && kind != typeNoAction {
			events = append(events, e)
		}
	}
	if extendAll(digestsOf(events)) != value {
		return nil, fmt.Errorf("the event log does not match PCR %d", register)
	}
	return events, nil
}

// header reads the first event, and returns the size of each algorithm's digests.
func (r *reader) header() map[uint16]uint16 {
	r.bytes(4 + 4 + 20) // register, type and an unused SHA-1
	spec := &reader{rest: r.bytes(uint64(r.uint32()))}
	if !bytes.Equal(spec.bytes(16), []byte("Spec ID Event03\x00")) {
		return nil
	}
	spec.bytes(4 + 4) // platform class and versions
	sizes := map[uint16]uint16{}
	for count := spec.uint32(); count > 0 && !spec.failed; count-- {
		algorithm := spec.uint16()
		sizes[algorithm] = spec.uint16()
	}
	return sizes
}

// event reads the digests and the data of a TCG_PCR_EVENT2.
func (r *reader) event(sizes map[uint16]uint16) event {
	var e event
	for count := r.uint32(); count > 0 && !r.failed; count-- {
		algorithm := r.uint16()
		size, isKnown := sizes[algorithm]
		if !isKnown {
			r.failed = true
		}
		digest := r.bytes(uint64(size))
		if algorithm == algorithmSHA256 {
			copy(e.digest[:], digest)
		}
	}
	data := r.bytes(uint64(r.uint32()))
	if sha256.Sum256(data) == e.digest {
		e.data = data
	}
	return e
}

// reader reads little-endian fields. Once it has failed, it returns zeros.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) bytes(n uint64) []byte {
	if r.failed || n > uint64(len(r.rest)) {
		r.failed = true
		return nil
	}
	field := r.rest[:n]
	r.rest = r.rest[n:]
	return field
}

func (r *reader) number(size uint64) uint64 {
	var field [8]byte
	copy(field[:], r.bytes(size))
	return binary.LittleEndian.Uint64(field[:])
}

func (r *reader) uint16() uint16 { return uint16(r.number(2)) }
func (r *reader) uint32() uint32 { return uint32(r.number(4)) }
func (r *reader) uint64() uint64 { return r.number(8) }
