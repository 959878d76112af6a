package selfunseal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
)

// binding is a [memory] that is sealed to one list of PCRs.
type binding struct {
	PCRs string `json:"pcrs"`
	// Credential is the old form, which is never made. It is opened only until [ShareStore.migrate] has added an
	// envelope, because the TPM counts a power cut after any use of systemd-creds towards a lockout.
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

// bind seals bytes to the present values of PCRs, and tests the result.
func (k *ShareStore) bind(ctx context.Context, plain []byte, pcrs string) (binding, error) {
	sealed, err := k.sealEnvelope(ctx, plain, pcrs)
	if err != nil {
		return binding{}, fmt.Errorf("the TPM does not seal the shares: %w", err)
	}
	b := binding{PCRs: pcrs, Envelope: sealed}
	if err := k.readBack(ctx, b, plain); err != nil {
		return binding{}, fmt.Errorf("test the shares that were just sealed: %w", err)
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
