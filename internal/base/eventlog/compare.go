package eventlog

import (
	"errors"
	"fmt"
)

// The registers whose values depend on the image and on the firmware.
const (
	pcrPrograms   = 4
	pcrSecureBoot = 7
)

var errOtherSoftware = errors.New("the machine has booted other software, or in another way")

// withoutLog explains an unexpected value for which the log is of no help.
func withoutLog(reason error) error { return fmt.Errorf("%w, and %w", errOtherSoftware, reason) }

// Compare returns nil if a register shows a boot that an image's measurements expect.
//
// Measurements state PCR 4 and PCR 7 as the reference firmware, EDK2, computes them. Other firmware records the same boot
// with other events around it. So if the value itself is not expected, and the log replays to it, Compare computes what
// the reference firmware would have measured. It disregards only events whose digests prove what they are.
func Compare(log []byte, register int, value Digest, isExpected func(Digest) bool) error {
	switch {
	case isExpected(value):
		return nil
	case register == pcrPrograms:
		return comparePrograms(log, value, isExpected)
	case register == pcrSecureBoot:
		return compareSecureBoot(log, value, isExpected)
	}
	return errOtherSoftware
}

// NeedsLog reports whether [Compare] reads the log for a register that does not have an expected value.
func NeedsLog(register int) bool { return register == pcrPrograms || register == pcrSecureBoot }

func compareSecureBoot(log []byte, pcr7 Digest, isExpected func(Digest) bool) error {
	s, err := ReadSecureBoot(log, pcr7)
	switch {
	case err != nil:
		return withoutLog(err)
	case len(s.unexplained) > 0:
		return fmt.Errorf("the event log shows %s", s.unexplained[0])
	case isExpected(extendAll(s.reference)):
		return nil
	case !s.On:
		return errors.New("the machine has booted without Secure Boot")
	}
	return errors.New("the firmware has other keys for Secure Boot, or has used another of them")
}
