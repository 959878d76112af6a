// Package keyring holds the keys that a node with issuer "cluster" has made, and their certificates. It decides which
// certificate the node uses, and which new ones it accepts. It reads neither files nor the clock.
package keyring

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/reference"
)

const (
	// Secret is the name of the keyring in the node's store.
	Secret = "tls"
	// maxSize is the limit of an encoded keyring.
	maxSize = 256 << 10
)

// Keyring is stored as one file, so that a power cut never separates a certificate from its key.
type Keyring struct {
	// Pairs begins with the newest. The others are for the return from a reload.
	Pairs []Pair
	// Next is the key of the request that an operator signs, or nil. A renewal leaves it alone, because the request may be
	// on its way to an offline CA.
	Next crypto.Signer
}

var format = stored.Format[document]{Schema: "strongroom.keyring/v1", Identity: []string{"chain"}, Secret: true}

type document struct {
	Pairs []storedPair `json:"pairs"`
	Next  []byte       `json:"next,omitempty"`
}

type storedPair struct {
	Chain    []byte   `json:"chain"`
	Key      []byte   `json:"key"`
	Required []string `json:"required"`
}

// Encode returns the content of a new file.
func (k Keyring) Encode() (reference.Secret, error) { return k.Replace(nil) }

// Replace returns the content of the file, with the unknown fields of its previous content.
func (k Keyring) Replace(previous []byte) (reference.Secret, error) {
	var s document
	for _, p := range k.Pairs {
		s.Pairs = append(s.Pairs, storedPair{p.PEM(), p.Key.Reveal(), p.required})
	}
	if k.Next != nil {
		next, err := nodekey.Encode(k.Next)
		if err != nil {
			return reference.Secret{}, err
		}
		s.Next = next
	}
	content, err := format.Encode(s, previous)
	if err != nil {
		return reference.Secret{}, err
	}
	return reference.NewSecret(content), checkSize(content)
}

// Decode is the inverse of [Keyring.Encode]. It ignores unknown fields, which the image in the other slot may have added.
func Decode(content []byte) (Keyring, error) {
	if err := checkSize(content); err != nil {
		return Keyring{}, err
	}
	s, err := format.Decode(content)
	if err != nil {
		return Keyring{}, fmt.Errorf("the keyring: %w", err)
	}
	var k Keyring
	for _, p := range s.Pairs {
		pair, err := NewPair(p.Chain, reference.NewSecret(p.Key), p.Required)
		if err != nil {
			return Keyring{}, err
		}
		k.Pairs = append(k.Pairs, pair)
	}
	if s.Next == nil {
		return k, nil
	}
	k.Next, err = decodeKey(s.Next)
	return k, err
}

func checkSize(content []byte) error {
	if len(content) > maxSize {
		return fmt.Errorf("the keyring is %d bytes, the maximum is %d", len(content), maxSize)
	}
	return nil
}

func decodeKey(content []byte) (crypto.Signer, error) {
	block, _ := pem.Decode(content)
	if block == nil {
		return nil, errors.New("the next key is not in PEM")
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	signer, canSign := key.(crypto.Signer)
	if err != nil || !canSign {
		return nil, errors.New("the next key is invalid")
	}
	return signer, nil
}

// With returns the keyring with a newest pair.
func (k Keyring) With(p Pair) Keyring {
	k.Pairs = slices.Concat([]Pair{p}, k.Pairs)
	if k.Next != nil && Certifies(p.Chain[0], k.Next.Public()) {
		k.Next = nil
	}
	return k
}

// Match finds the key of a chain that an operator has signed. That may be a key that has a certificate already, because
// an installation can be repeated.
func (k Keyring) Match(chain []byte, required []string) (Pair, error) {
	var keys []reference.Secret
	if k.Next != nil {
		next, err := nodekey.Encode(k.Next)
		if err != nil {
			return Pair{}, err
		}
		keys = append(keys, reference.NewSecret(next))
	}
	for _, p := range k.Pairs {
		keys = append(keys, p.Key)
	}
	for _, key := range keys {
		if pair, err := NewPair(chain, key, required); err == nil {
			return pair, nil
		}
	}
	return Pair{}, ErrOtherKey
}

// Unlisted is [Pair.Unlisted] for a chain, which may also be that of a fallback.
func (k Keyring) Unlisted(chain []*x509.Certificate, required []string) []string {
	for _, p := range k.Pairs {
		if p.Chain[0].Equal(chain[0]) {
			return p.Unlisted(required)
		}
	}
	return Pair{Chain: chain}.Unlisted(required)
}
