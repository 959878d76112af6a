package attest

import (
	"errors"
	"io"
)

// Identity is what a machine says about its TPM. Only the answer to a [Challenge] proves that a certificate is the TPM's own.
type Identity struct {
	Virtual bool `json:"virtual,omitempty"`
}

// Challenge is a secret that a TPM decrypts only if it contains both an endorsement key and the attestation key.
type Challenge struct{}

// Validate checks the challenge's form.
func (c Challenge) Validate() error { return errors.ErrUnsupported }

// Identify describes a TPM.
func Identify(io.ReadWriter, *Challenge) (Identity, error) { return Identity{}, nil }
