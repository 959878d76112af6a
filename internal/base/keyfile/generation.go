package keyfile

import (
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"
	"slices"

	"filippo.io/age"
)

// GenerationOf returns the short public name of the generation with a recipient.
func GenerationOf(recipient string) string {
	return fmt.Sprintf("%.6x", sha256.Sum256([]byte(recipient)))
}

// Generation names the newest generation of the key.
func (k Key) Generation() string { return GenerationOf(k.Recipient()) }

// History returns the key as it was at each generation, the newest first.
func (k Key) History() []Key {
	var all []Key
	for i := range k.generations {
		all = append(all, Key{k.generations[i:]})
	}
	return all
}

// At returns the key as it was at a generation.
func (k Key) At(generation string) (_ Key, found bool) {
	for _, earlier := range k.History() {
		if earlier.Generation() == generation {
			return earlier, true
		}
	}
	return Key{}, false
}

// First returns the generation that every copy of a directory has.
func (k Key) First() Key { return Key{k.generations[len(k.generations)-1:]} }

// Newest returns the key without the generations that it has replaced.
func (k Key) Newest() Key { return Key{k.generations[:1]} }

// Merge returns the key with the generations that only another copy has.
func (k Key) Merge(other Key) Key {
	isKnown := func(generation *age.X25519Identity) bool {
		_, found := k.upTo(generation.Recipient().String())
		return found
	}
	return Key{slices.Concat(slices.DeleteFunc(slices.Clone(other.generations), isKnown), k.generations)}
}

// Decrypt opens what is encrypted to any generation of the key.
func (k Key) Decrypt(content []byte) ([]byte, error) { return Decrypt(content, k.identities()) }

// Derive returns 32 secret bytes that depend only on the newest generation and the purpose.
func (k Key) Derive(purpose string) ([]byte, error) {
	return hkdf.Key(sha256.New, k.Newest().Reveal(), nil, "Strongroom derives "+purpose, 32)
}
