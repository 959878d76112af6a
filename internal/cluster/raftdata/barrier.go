package raftdata

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
)

// Barrier is what a sealed server tests a set of shares with. It is zero if the server has no data.
type Barrier struct {
	Keys
	Threshold int

	rootKey string // encrypted
}

// OpensWith reports whether a Shamir server would unseal with a combined key. An unsealed server cannot be asked that.
func (b Barrier) OpensWith(key []byte) bool {
	block, err := aes.NewCipher(key)
	if err != nil || !b.Shamir {
		return false
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return false
	}
	for _, ciphertext := range ciphertexts([]byte(b.rootKey)) {
		plain, err := aead.Open(nil, nil, ciphertext, nil)
		clear(plain)
		if err == nil {
			return true
		}
	}
	return false
}

// multiWrap and a length of four bytes precede a value that Vault may have encrypted with several seals.
const multiWrap = "multiwrapvalue:1"

// ciphertexts reads a BlobInfo of go-kms-wrapping (ciphertext = 1), or a MultiWrapValue of Vault (slots = 2).
func ciphertexts(stored []byte) [][]byte {
	blobs := [][]byte{stored}
	if rest, found := bytes.CutPrefix(stored, []byte(multiWrap)); found && len(rest) >= 4 {
		value, _ := parseMessage(rest[4:])
		blobs = value.parts[2]
	}
	var all [][]byte
	for _, encoded := range blobs {
		blob, _ := parseMessage(encoded)
		all = append(all, blob.parts[1]...)
	}
	return all
}
