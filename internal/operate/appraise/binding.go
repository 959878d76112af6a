package appraise

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	tpm "github.com/google/go-attestation/attest"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/image/measure"
)

// Machine is what stays the same when a machine boots another signed image.
type Machine struct {
	TPM        string `json:"tpm,omitempty"`         // the fingerprint of the attestation key
	SecureBoot string `json:"secure_boot,omitempty"` // PCR 7
}

// VerifyBinding checks that a TPM has just signed the key of a node's operator's API, and that the machine has booted one
// of the images, if any are given. The caller decides whether it trusts the machine that is returned.
func VerifyBinding(d *attest.Document, nonce attest.Hex, nodeKey string, images []measure.Statement) (Machine, error) {
	key, err := tpm.ParseAKPublic(d.Key.Public)
	if err != nil {
		return Machine{}, fmt.Errorf("the attestation key is invalid: %w", err)
	}
	var quote Result
	signed := quote.checkQuote(d, key.Public)
	if err := quote.firstFailure(); err != nil {
		return Machine{}, err
	}
	binding := sha256.Sum256(attest.Binding(nodeKey))
	if !bytes.Equal(signed, attest.QualifyingData(nonce, binding[:])) {
		return Machine{}, errors.New("the quote was made for another request or another machine")
	}
	values := valuesOf(d)
	return Machine{fingerprint(key.Public), values[pcrSecureBoot].String()}, CheckImages(d, images, nil)
}

// Software identifies what a machine has booted, so that two quotes can be compared.
type Software struct{ loader, kernel, added measure.Digest }

// SoftwareOf reads a verified quote.
func SoftwareOf(d *attest.Document) Software {
	values := valuesOf(d)
	return Software{values[pcrLoader], values[pcrKernel], values[pcrAdded]}
}

// NothingAdded reports whether a verified quote shows that the kernel got no arguments, addons or credentials from outside its image.
func NothingAdded(d *attest.Document) bool {
	value, isQuoted := valuesOf(d)[pcrAdded]
	return isQuoted && value.IsZero()
}

// CheckImages checks that a verified quote shows one of the images, if any are given. It also accepts one of them behind
// the boot loader of another or of an earlier one, as after an upgrade in place.
func CheckImages(d *attest.Document, images, earlier []measure.Statement) error {
	candidates := slices.Clone(images)
	for _, image := range images {
		if len(image.Kernels) == 0 {
			return errors.New("the measurements describe no kernel")
		}
		for _, first := range slices.Concat(images, earlier) {
			if upgraded, err := image.UpgradedFrom(first); err == nil {
				candidates = append(candidates, upgraded)
			}
		}
	}
	// That register depends on the firmware, so it is compared with the machine's past and not with the image.
	ofFirmware := map[int]measure.Digest{pcrSecureBoot: valuesOf(d)[pcrSecureBoot]}
	var best Result
	for i, image := range candidates {
		var r Result
		r.checkPCRs(d, Expectation{Measurements: &image, PCRs: ofFirmware})
		if i == 0 || failures(r.Checks) < failures(best.Checks) {
			best = r
		}
	}
	return best.firstFailure()
}

func (r *Result) firstFailure() error {
	for _, c := range r.Checks {
		if c.cause != nil {
			return fmt.Errorf("%s: unexpected value: %w", c.Name, c.cause)
		}
		if !c.Pass {
			return fmt.Errorf("%s: %s", c.Name, c.Reason)
		}
	}
	return nil
}
