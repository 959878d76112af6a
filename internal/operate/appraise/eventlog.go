package appraise

import (
	"fmt"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/image/measure"
)

// readEventLog notes the state of Secure Boot and any foreign authority. It is no check: the registers were compared already, and
// a register with the expected value needs no log.
func (r *Result) readEventLog(d *attest.Document, signers []eventlog.Digest) {
	if len(d.EventLog) == 0 {
		r.Notes = append(r.Notes, "no event log")
		return
	}
	boot, err := SecureBoot(d)
	switch {
	case err != nil:
		r.Notes = append(r.Notes, fmt.Sprintf("cannot verify the event log: %v", err))
	case boot.On:
		r.Notes = append(r.Notes, "Secure Boot is on, according to the event log and PCR 7")
		if err := boot.CheckAuthorities(signers); err != nil {
			r.Notes = append(r.Notes, err.Error())
		}
	default:
		r.Notes = append(r.Notes, "Secure Boot is off, according to the event log and PCR 7")
	}
	if boot.NoDMAProtection {
		r.Notes = append(r.Notes, "the firmware has booted without DMA protection")
	}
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
