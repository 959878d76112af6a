package agekey

import (
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"slices"

	"filippo.io/age"
	"filippo.io/nistec"
	"golang.org/x/crypto/chacha20poly1305"
)

// pivStanza is what every release of age-plugin-yubikey decrypts. Its keys are older than age's own form for hardware.
const pivStanza = "piv-p256"

type pivRecipient struct {
	key        *ecdh.PublicKey
	compressed []byte
}

func newPIVRecipient(data []byte) (age.Recipient, error) {
	point, err := nistec.NewP256Point().SetBytes(data)
	if err != nil {
		return nil, err
	}
	key, err := ecdh.P256().NewPublicKey(point.Bytes())
	if err != nil {
		return nil, err
	}
	return pivRecipient{key, point.BytesCompressed()}, nil
}

func (r pivRecipient) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	ephemeral, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	point, err := nistec.NewP256Point().SetBytes(ephemeral.PublicKey().Bytes())
	if err != nil {
		return nil, err
	}
	shared, err := ephemeral.ECDH(r.key)
	if err != nil {
		return nil, err
	}
	salt := slices.Concat(point.BytesCompressed(), r.compressed)
	key, err := hkdf.Key(sha256.New, shared, salt, pivStanza, chacha20poly1305.KeySize)
	if err != nil {
		return nil, err
	}
	cipher, err := chacha20poly1305.New(key)
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256(r.compressed)
	encode := base64.RawStdEncoding.EncodeToString
	return []*age.Stanza{{
		Type: pivStanza,
		Args: []string{encode(digest[:4]), encode(point.BytesCompressed())},
		Body: cipher.Seal(nil, make([]byte, cipher.NonceSize()), fileKey, nil), // The key is used only once.
	}}, nil
}
