// Package pgpkey checks whether one can encrypt to an OpenPGP public key, and receives secrets that the server
// encrypts with OpenPGP.
//
// Its parser (RFC 9580) reads only what that takes. It does not verify signatures, which is up to the holder of the key.
// An OpenPGP library would cost every hostcheck command 1.1 MiB (docs/development/code.md#design-decisions); the tests compare this parser with one.
package pgpkey

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"
)

// pgpKey is a key or subkey, with the properties from its signatures.
type pgpKey struct {
	algorithm byte
	created   time.Time
	life      uint32 // validity period in seconds; 0: unlimited
	flags     byte
	revoked   bool
}

// Key flags, packet tags and signature subpacket types.
const (
	pgpMayEncrypt    = 0x04 | 0x08
	pgpPublicKey     = 6
	pgpPublicSubkey  = 14
	pgpSignature     = 2
	pgpKeyExpiration = 9
	pgpKeyFlags      = 27
)

var errNotPGP = errors.New("not an OpenPGP public key in binary form")

// parse returns the primary key, followed by its subkeys.
func parse(key []byte) ([]pgpKey, error) {
	var keys []pgpKey
	for len(key) > 0 {
		tag, body, rest, ok := pgpPacket(key)
		if !ok {
			return nil, errNotPGP
		}
		key = rest
		switch tag {
		case pgpPublicKey, pgpPublicSubkey:
			if len(body) < 6 || (tag == pgpPublicKey) != (len(keys) == 0) {
				return nil, errNotPGP // or more than one key
			}
			keys = append(keys, pgpKey{algorithm: body[5], created: time.Unix(int64(binary.BigEndian.Uint32(body[1:])), 0)})
		case pgpSignature:
			if len(keys) == 0 || !keys[len(keys)-1].signed(&keys[0], body) {
				return nil, errNotPGP
			}
		}
	}
	if len(keys) == 0 {
		return nil, errNotPGP
	}
	return keys, nil
}

// Expires returns when one can no longer encrypt to a key. It is zero for a key without an end, and for an unusable one.
func Expires(key []byte) time.Time {
	keys, err := parse(key)
	if err != nil {
		return time.Time{}
	}
	var ends []time.Time
	for _, k := range keys {
		if k.life != 0 {
			ends = append(ends, k.created.Add(time.Duration(k.life)*time.Second))
		}
	}
	slices.SortFunc(ends, time.Time.Compare)
	for _, end := range slices.Backward(ends) {
		if checkAt(keys, end.Add(time.Second)) == nil {
			break
		}
		if checkAt(keys, end) == nil {
			return end
		}
	}
	return time.Time{}
}

// CheckEncrypts returns an error if one cannot encrypt to an OpenPGP key.
func CheckEncrypts(key []byte, now time.Time) error {
	keys, err := parse(key)
	if err != nil {
		return err
	}
	return checkAt(keys, now)
}

func checkAt(keys []pgpKey, now time.Time) error {
	if keys[0].revoked || keys[0].expired(now) {
		return errors.New("the key has expired or was revoked")
	}
	for _, k := range keys {
		if k.flags&pgpMayEncrypt != 0 && k.encrypts() && !k.revoked && !k.expired(now) {
			return nil
		}
	}
	return errors.New("the key has no valid encryption subkey")
}

func (k pgpKey) expired(now time.Time) bool {
	return k.created.After(now) || k.life != 0 && k.created.Add(time.Duration(k.life)*time.Second).Before(now)
}

// encrypts reports whether the algorithm supports encryption: RSA, Elgamal, ECDH, X25519, X448.
func (k pgpKey) encrypts() bool {
	switch k.algorithm {
	case 1, 2, 16, 18, 25, 26:
		return true
	}
	return false
}

// signed applies the properties in a signature to the preceding key, or to the primary one.
func (k *pgpKey) signed(primary *pgpKey, body []byte) bool {
	if len(body) < 8 || body[0] != 4 && body[0] != 6 {
		return len(body) > 0 && body[0] < 4 // version 3 has no subpackets
	}
	size, at := int(binary.BigEndian.Uint16(body[4:])), 6
	if body[0] == 6 {
		size, at = int(binary.BigEndian.Uint32(body[4:])), 8
	}
	if size < 0 || size > len(body)-at {
		return false
	}
	about := k
	switch kind := body[1]; {
	case kind >= 0x10 && kind <= 0x13, kind == 0x1f:
		about = primary
	case kind == 0x18:
	case kind == 0x20:
		primary.revoked = true
		return true
	case kind == 0x28:
		k.revoked = true
		return true
	default:
		return true
	}
	for subpackets := body[at : at+size]; len(subpackets) > 0; {
		n, used, ok := pgpLength(subpackets)
		if !ok || n < 1 || n > len(subpackets)-used {
			return false
		}
		kind, value := subpackets[used]&0x7f, subpackets[used+1:used+n]
		subpackets = subpackets[used+n:]
		switch {
		case kind == pgpKeyFlags && len(value) > 0:
			about.flags |= value[0]
		case kind == pgpKeyExpiration && len(value) == 4:
			about.life = binary.BigEndian.Uint32(value)
		}
	}
	return true
}

// pgpPacket splits off the first packet. It rejects partial lengths, which keys cannot have.
func pgpPacket(b []byte) (tag byte, body, rest []byte, ok bool) {
	if b[0]&0x80 == 0 || len(b) < 2 {
		return 0, nil, nil, false
	}
	var n, used int
	if b[0]&0x40 != 0 {
		tag = b[0] & 0x3f
		n, used, ok = pgpLength(b[1:])
	} else {
		tag = b[0] >> 2 & 0xf
		used = []int{1, 2, 4, 0}[b[0]&3]
		if ok = used > 0 && len(b) > used; ok {
			for _, c := range b[1 : 1+used] {
				n = n<<8 | int(c)
			}
		}
	}
	used++
	if !ok || n < 0 || n > len(b)-used {
		return 0, nil, nil, false
	}
	return tag, b[used : used+n], b[used+n:], true
}

// pgpLength parses a length of one, two or five octets.
func pgpLength(b []byte) (n, used int, ok bool) {
	switch {
	case len(b) == 0:
		return 0, 0, false
	case b[0] < 192:
		return int(b[0]), 1, true
	case b[0] < 224 && len(b) > 1:
		return int(b[0]-192)<<8 + int(b[1]) + 192, 2, true
	case b[0] == 255 && len(b) > 4:
		return int(binary.BigEndian.Uint32(b[1:])), 5, true
	}
	return 0, 0, false
}
