package messages

import "github.com/strongroom/strongroom/internal/agent/attest"

// AttestParameters are those of [operator.Attest].
type AttestParameters struct {
	Nonce string `json:"nonce"` // in hexadecimal
}

// Attestation is the result of [operator.Attest].
type Attestation struct {
	Document []byte `json:"document,omitempty"` // empty: the machine has no TPM
}

// IdentifyParameters are those of [operator.Identify], whose result is an [attest.Identity].
type IdentifyParameters struct {
	Challenge *attest.Challenge `json:"challenge,omitempty"`
}

// Validate checks the parameters.
func (p IdentifyParameters) Validate() error {
	if p.Challenge == nil {
		return nil
	}
	return p.Challenge.Validate()
}
