package slotwriter

import (
	"cmp"
	"encoding/asn1"
	"errors"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/node/binding"
)

const allowedPath = "/sys/firmware/efi/efivars/db-d719b2cb-3d3a-4596-a3bc-dad00e67656f"

// expectsCertificate says why a kernel with a new certificate would not start, or would not open the data.
func (w Writer) expectsCertificate(k kernel) error {
	allowed, err := w.readOptional(allowedPath)
	if err != nil {
		return err
	}
	if !listsCertificate(allowed, k.Certificate) {
		return errors.New("the firmware's db does not contain it")
	}
	forbidden, err := w.readOptional(forbiddenPath)
	if err != nil {
		return err
	}
	if listsCertificate(forbidden, k.Certificate) {
		return errors.New("the firmware's dbx forbids it")
	}
	if w.Profile.Parameters["data_encryption"] != "tpm" {
		return nil
	}
	status, err := binding.ReadStatus(cmp.Or(w.Node.Root, "/"))
	if err != nil {
		return err
	}
	if !status.Expects(binding.Kernel{Authenticode: k.Authenticode, Certificate: k.Certificate}) {
		return errors.New("nobody has announced this image")
	}
	return nil
}

// listsCertificate reports whether an EFI variable contains the DER sequence with a SHA-256.
func listsCertificate(variable []byte, sum string) bool {
	for start := range variable {
		if variable[start] != 0x30 { // the tag of a sequence
			continue
		}
		var sequence asn1.RawValue
		_, err := asn1.Unmarshal(variable[start:], &sequence)
		if err == nil && digest.Bytes(sequence.FullBytes) == sum {
			return true
		}
	}
	return false
}
