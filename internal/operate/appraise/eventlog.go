package appraise

import (
	"fmt"

	tpm "github.com/google/go-attestation/attest"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/image/measure"
)

// firmwareRegisters are the PCRs that only firmware and boot loaders extend, so that the event log accounts for their whole value. The system
// has logs of its own for the others.
const firmwareRegisters = 8

// readEventLog notes the Secure Boot state if the event log matches the registers. It is no check: the registers were compared already, and
// the logs of some firmware cannot be parsed.
func (r *Result) readEventLog(d *attest.Document) {
	if len(d.EventLog) == 0 {
		r.Notes = append(r.Notes, "no event log")
		return
	}
	on, err := secureBoot(d)
	switch {
	case err != nil:
		r.Notes = append(r.Notes, fmt.Sprintf("cannot verify the event log: %v", err))
	case on:
		r.Notes = append(r.Notes, "Secure Boot is on, according to the event log and PCR 7")
	default:
		r.Notes = append(r.Notes, "Secure Boot is off, according to the event log and PCR 7")
	}
}

func secureBoot(d *attest.Document) (bool, error) {
	log, err := tpm.ParseEventLog(d.EventLog)
	if err != nil {
		return false, err
	}
	events, err := log.Verify(pcrsOf(d, func(index int) bool { return index < firmwareRegisters }))
	if err != nil {
		return false, fmt.Errorf("it does not match the registers: %w", err)
	}
	state, err := tpm.ParseSecurebootState(events)
	if err != nil {
		return false, err
	}
	return state.Enabled, nil
}

// SecureBoot returns what the event log proves about PCR 7. The caller must have verified the quote.
func SecureBoot(d *attest.Document) (eventlog.SecureBoot, error) {
	return eventlog.ReadSecureBoot(d.EventLog, valuesOf(d)[pcrSecureBoot])
}

// Signers returns the digests of the certificates that the images are signed with.
func Signers(images ...measure.Statement) []eventlog.Digest {
	var signers []eventlog.Digest
	for _, image := range images {
		for _, k := range image.Kernels {
			if !k.Certificate.IsZero() {
				signers = append(signers, k.Certificate)
			}
		}
	}
	return signers
}
