package eventlog

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

// Texts of the TCG PC Client Platform Firmware Profile. Firmware differs in which of them it measures into PCR 4, and when.
const (
	callingBootOption   = "Calling EFI Application from Boot Option"
	returningBootOption = "Returning from EFI Application from Boot Option"
	bootAttemptsOmitted = "BOOT ATTEMPTS OMITTED"
)

// bootingTo matches the text that version 1.06 of the profile has added.
var bootingTo = lazy.Regexp(`^Booting to <?Boot[0-9A-Fa-f]{4}>? Option\x00?$`)

// maxImagePrograms counts the boot loader, the kernel image, and the kernel inside it.
const maxImagePrograms = 3

// ErrEarlierProgram means that PCR 4 ends as expected, but that the program which ran first could have measured that itself.
var ErrEarlierProgram = errors.New("the firmware has measured another program or an unknown event before the image")

// PCR4 returns PCR 4 after the reference firmware has started EFI programs with these Authenticode digests, in order.
func PCR4(programs ...Digest) Digest {
	preamble := []Digest{sha256.Sum256([]byte(callingBootOption)), sha256.Sum256([]byte(separator))}
	return extendAll(append(preamble, programs...))
}

// comparePrograms requires that the expected programs, and nothing else, follow the firmware's preamble.
func comparePrograms(log []byte, pcr4 Digest, isExpected func(Digest) bool) error {
	events, err := replay(log, pcrPrograms, pcr4)
	if err != nil {
		return withoutLog(err)
	}
	first := slices.IndexFunc(events, event.mayBeProgram)
	if first < 0 {
		return errors.New("the firmware has measured no program")
	}
	programs := digestsOf(events[first:])
	if isExpected(PCR4(programs...)) {
		return nil
	}
	for count := 1; count <= maxImagePrograms && count < len(programs); count++ {
		last := programs[len(programs)-count:]
		if isExpected(PCR4(last...)) {
			return fmt.Errorf("%w, with the digest %x", ErrEarlierProgram, programs[0])
		}
	}
	return errOtherSoftware
}

// mayBeProgram is false only for a closed list of texts. A boot option that fails before it starts a program, such as a
// network boot without an answer, leaves only these. The log's word that a program belongs to the firmware proves nothing.
func (e event) mayBeProgram() bool {
	isAction := e.is(callingBootOption) || e.is(returningBootOption) || e.is(bootAttemptsOmitted) || bootingTo().Match(e.data)
	return !isAction && !e.isSeparator()
}

// WithLastProgram returns PCR 4 of a boot like that of the log, whose last program has another Authenticode digest.
func WithLastProgram(log []byte, pcr4, program Digest) (Digest, error) {
	events, err := replay(log, pcrPrograms, pcr4)
	if err != nil {
		return Digest{}, err
	}
	last := len(events) - 1
	if last < 0 || events[last].data != nil { // The log does not contain a program's bytes.
		return Digest{}, errors.New("the last event of PCR 4 is no program")
	}
	events[last].digest = program
	return extendAll(digestsOf(events)), nil
}
