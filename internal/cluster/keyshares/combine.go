package keyshares

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// keySize is also the size of a single share, which is the key itself. Each of several shares ends with one more byte,
// which is its x coordinate.
const keySize = 32

// Decode returns the bytes of a share. The error does not quote it.
func Decode(share []byte) ([]byte, error) {
	decoded, err := hex.AppendDecode(nil, share)
	if err != nil {
		decoded, err = base64.StdEncoding.AppendDecode(nil, share)
	}
	if err != nil || len(decoded) != keySize && len(decoded) != keySize+1 {
		clear(decoded)
		return nil, hints.With(errors.New("this is not a key share"), "a share has 44 characters in base64, or 64 or 66 in hexadecimal")
	}
	return decoded, nil
}

// CheckForm returns an error unless a text looks like a key share.
func CheckForm(share []byte) error {
	decoded, err := Decode(share)
	clear(decoded)
	return err
}

// Combinable reports whether two decoded shares can be different shares of one key.
func Combinable(a, b []byte) bool {
	return len(a) == keySize+1 && len(b) == keySize+1 && a[keySize] != b[keySize]
}

// Combine returns the key of decoded shares, by Lagrange's interpolation at zero. Wrong shares, or too few, give a wrong
// key. The result only serves to test shares: the server gets them as they are.
func Combine(shares [][]byte) []byte {
	if len(shares) == 1 {
		return slices.Clone(shares[0])
	}
	key := make([]byte, keySize)
	for i, share := range shares {
		weight := byte(1)
		for j, other := range shares {
			if i == j {
				continue
			}
			if !Combinable(share, other) {
				return nil
			}
			distance := other[keySize] ^ share[keySize]
			weight = multiply(weight, multiply(other[keySize], invert(distance)))
		}
		for position := range key {
			key[position] ^= multiply(weight, share[position])
		}
	}
	return key
}

// multiply works in the field of AES, in constant time.
func multiply(a, b byte) (product byte) {
	for range 8 {
		product ^= a * (b & 1)
		b >>= 1
		a = a<<1 ^ 0x1b*(a>>7)
	}
	return product
}

// invert uses that each element's 255th power is 1.
func invert(a byte) byte {
	power := byte(1)
	for range 254 {
		power = multiply(power, a)
	}
	return power
}
