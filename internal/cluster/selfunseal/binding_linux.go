package selfunseal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
)

// binding is a [memory] that is sealed to one list of PCRs, in two forms with the same conditions.
type binding struct {
	PCRs string `json:"pcrs"`
	// Credential is the only form that the release cbeeee6f reads and keeps. It is opened only if there is no envelope,
	// because the TPM counts a power cut after any use of systemd-creds towards a lockout.
	Credential string    `json:"sealed,omitempty"`
	Envelope   *envelope `json:"envelope,omitempty"`
}

// open tries twice, because a TPM also refuses if any PCR changes in the meantime.
func (k *ShareStore) open(ctx context.Context, b binding) (plain []byte, err error) {
	for range 2 {
		if b.Envelope != nil {
			plain, err = k.openEnvelope(ctx, b.Envelope, b.PCRs)
		} else {
			plain, err = k.openCredential(ctx, b.Credential, b.PCRs)
		}
		if err == nil {
			return plain, nil
		}
	}
	return nil, fmt.Errorf("the TPM does not release the shares: %w", err)
}

// complete returns a binding with the forms that it lacked. Only the envelope is required.
func (k *ShareStore) complete(ctx context.Context, b binding, plain []byte) (binding, error) {
	var err error
	if b.Envelope == nil {
		b.Envelope, err = k.sealEnvelope(ctx, plain, b.PCRs)
		if err != nil {
			return binding{}, fmt.Errorf("the TPM does not seal the shares: %w", err)
		}
		if err := k.readBack(ctx, b, plain); err != nil {
			return binding{}, fmt.Errorf("test the shares that were just sealed: %w", err)
		}
	}
	if b.Credential == "" {
		b.Credential, err = k.sealCredential(ctx, plain, b.PCRs)
		if err != nil {
			k.Log.Warn("an image of release 0.4.0 could not use the remembered shares yet", "error", err)
		}
	}
	return b, nil
}

func (k *ShareStore) readBack(ctx context.Context, b binding, want []byte) error {
	got, err := k.open(ctx, b)
	if err != nil {
		return err
	}
	defer clear(got)
	if !bytes.Equal(got, want) {
		return errors.New("they have changed")
	}
	return nil
}
