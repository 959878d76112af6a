package eventlog

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
)

// Authorities identifies whatever may have allowed a program to run, so that two boots can be compared. An entry of db
// appears as its SHA-256 in hex.
func (s SecureBoot) Authorities() []string {
	found := slices.Clone(s.unexplained)
	for _, a := range s.authorities {
		found = append(found, hex.EncodeToString(a.digest[:]))
	}
	return found
}

// WithLastProgram returns PCR 4 of a boot like that of the log, whose last program has another Authenticode digest.
func WithLastProgram(log []byte, pcr4, program Digest) (Digest, error) {
	events, err := replay(log, 4, pcr4)
	if err != nil {
		return Digest{}, err
	}
	last := len(events) - 1
	if last < 0 || events[last].data != nil { // The log does not contain a program's bytes.
		return Digest{}, errors.New("the last event of PCR 4 is no program")
	}
	events[last].digest = program
	var value Digest
	for _, e := range events {
		value = sha256.Sum256(append(value[:], e.digest[:]...))
	}
	return value, nil
}
