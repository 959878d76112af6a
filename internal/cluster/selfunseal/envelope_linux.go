package selfunseal

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
)

// envelope is content that is encrypted with a key of its own, because a TPM seals at most 128 bytes.
type envelope struct {
	Key        sealedKey `json:"key"`
	Ciphertext []byte    `json:"ciphertext"` // AES-256-GCM, after its nonce
}

const keySize = 32

func newCipher(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// sealEnvelope binds bytes to the present values of PCRs.
func (k *ShareStore) sealEnvelope(ctx context.Context, plain []byte, pcrs string) (*envelope, error) {
	p, err := k.policyFor(pcrs)
	if err != nil {
		return nil, err
	}
	key := make([]byte, keySize)
	rand.Read(key)
	defer clear(key)
	aead, err := newCipher(key)
	if err != nil {
		return nil, err
	}
	e := &envelope{Ciphertext: aead.Seal(nil, nil, plain, nil)}
	err = k.useStorageKey(ctx, func(parent storageKey) (err error) {
		e.Key, err = parent.seal(key, p)
		return err
	})
	if err != nil {
		return nil, err
	}
	return e, nil
}

func (k *ShareStore) openEnvelope(ctx context.Context, e *envelope, pcrs string) ([]byte, error) {
	p, err := k.policyFor(pcrs)
	if err != nil {
		return nil, err
	}
	var key []byte
	err = k.useStorageKey(ctx, func(parent storageKey) (err error) {
		key, err = parent.unseal(e.Key, p)
		return err
	})
	if err != nil {
		return nil, err
	}
	defer clear(key)
	aead, err := newCipher(key)
	if err != nil {
		return nil, err
	}
	return aead.Open(nil, nil, e.Ciphertext, nil)
}
