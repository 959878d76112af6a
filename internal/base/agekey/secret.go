package agekey

import (
	"encoding/base32"
	"strings"

	"filippo.io/age"
)

// FromSecret returns the identity with 32 secret bytes. Package age accepts them only in Bech32, which BIP 173 defines.
func FromSecret(secret []byte) (*age.X25519Identity, error) {
	const prefix = "age-secret-key-"
	const alphabet = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
	data := base32.NewEncoding(alphabet).WithPadding(base32.NoPadding).EncodeToString(secret)

	sum := checksum(1)
	for _, c := range prefix {
		sum.add(int(c >> 5))
	}
	sum.add(0)
	for _, c := range prefix {
		sum.add(int(c & 31))
	}
	for _, c := range data {
		sum.add(strings.IndexRune(alphabet, c))
	}
	for range 6 {
		sum.add(0)
	}
	sum ^= 1
	for shift := 25; shift >= 0; shift -= 5 {
		data += string(alphabet[sum>>shift&31])
	}
	return age.ParseX25519Identity(strings.ToUpper(prefix + "1" + data))
}

// checksum is the state of Bech32's checksum.
type checksum uint32

func (c *checksum) add(fiveBits int) {
	top := *c >> 25
	*c = (*c&0x1ffffff)<<5 ^ checksum(fiveBits)
	for bit, generator := range []checksum{0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3} {
		if top>>bit&1 == 1 {
			*c ^= generator
		}
	}
}
