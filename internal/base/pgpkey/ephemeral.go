package pgpkey

import (
	"bytes"
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"math/big"
	"slices"
)

// The numbers of RFC 9580 that an ephemeral key and the messages for it contain.
const (
	sessionKeyPacket = 1
	signaturePacket  = 2
	publicKeyPacket  = 6
	literalPacket    = 11
	userPacket       = 13
	encryptedPacket  = 18

	algorithmRSA    = 1
	algorithmSHA256 = 8
	algorithmAES256 = 9
)

// NewEphemeral makes a key to which the server can encrypt new shares, which it does only with OpenPGP. The public key
// is in OpenPGP's binary form, and the private key is for [Decrypt].
func NewEphemeral(userID string) (public, private []byte, err error) {
	key, err := rsa.GenerateKey(rand.Reader, 3072)
	if err != nil {
		return nil, nil, err
	}
	created := []byte{0, 0, 0, 1} // in the past of every clock
	body := slices.Concat([]byte{4}, created, []byte{algorithmRSA}, integer(key.N), integer(big.NewInt(int64(key.E))))
	hashedKey := slices.Concat([]byte{0x99}, length16(body), body)
	fingerprint := sha1.Sum(hashedKey)
	user := []byte(userID)

	properties := slices.Concat(
		subpacket(2, created...),
		subpacket(16, fingerprint[12:]...), // the issuer
		subpacket(27, 0x0d),                // The key certifies and encrypts.
		subpacket(11, algorithmAES256),
		subpacket(21, algorithmSHA256),
		subpacket(30, 1), // Messages have integrity protection of version 1.
	)
	signed := slices.Concat([]byte{4, 0x13, algorithmRSA, algorithmSHA256}, length16(properties), properties)
	digest := sha256.Sum256(slices.Concat(hashedKey, []byte{0xb4}, length32(user), user, signed, []byte{4, 0xff}, length32(signed)))
	value, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:])
	if err != nil {
		return nil, nil, err
	}
	signature := slices.Concat(signed, length16(nil), digest[:2], integer(new(big.Int).SetBytes(value)))
	public = slices.Concat(frame(publicKeyPacket, body), frame(userPacket, user), frame(signaturePacket, signature))
	return public, x509.MarshalPKCS1PrivateKey(key), nil
}

// UserID returns the user id of a key of [NewEphemeral]. For another key, it may be empty.
func UserID(public []byte) string {
	_, rest := unframe(publicKeyPacket, public)
	user, _ := unframe(userPacket, rest)
	return string(user)
}

func length16(b []byte) []byte { return binary.BigEndian.AppendUint16(nil, uint16(len(b))) }
func length32(b []byte) []byte { return binary.BigEndian.AppendUint32(nil, uint32(len(b))) }

func integer(n *big.Int) []byte {
	return append(binary.BigEndian.AppendUint16(nil, uint16(n.BitLen())), n.Bytes()...)
}

func subpacket(kind byte, content ...byte) []byte {
	return append([]byte{byte(1 + len(content)), kind}, content...)
}

func frame(tag byte, body []byte) []byte {
	return slices.Concat([]byte{0xc0 | tag, 0xff}, length32(body), body)
}

var errMessage = errors.New("not an OpenPGP message for this key")

// Decrypt decrypts a message for a key of [NewEphemeral]. It must only get messages of the node's own server, because
// its failures would help somebody who could send many.
func Decrypt(private, message []byte) ([]byte, error) {
	key, err := x509.ParsePKCS1PrivateKey(private)
	if err != nil {
		return nil, err
	}
	wrapped, rest := unframe(sessionKeyPacket, message)
	block, err := sessionCipher(key, wrapped)
	if err != nil {
		return nil, err
	}
	const prefix = aes.BlockSize + 2
	const trailer = 2 + sha1.Size
	encrypted, _ := unframe(encryptedPacket, rest)
	if len(encrypted) < 1+prefix+trailer || encrypted[0] != 1 {
		return nil, errMessage
	}
	plain := encrypted[1:]
	defer clear(plain)
	//lint:ignore SA1019 OpenPGP requires this mode.
	cipher.NewCFBDecrypter(block, make([]byte, aes.BlockSize)).XORKeyStream(plain, plain)
	checksum := sha1.Sum(plain[:len(plain)-sha1.Size])
	if !bytes.HasSuffix(plain, checksum[:]) {
		return nil, errMessage
	}
	// The content follows a format, a file name with its length, and a date.
	literal, _ := unframe(literalPacket, plain[prefix:len(plain)-trailer])
	if len(literal) < 6 || len(literal) < 6+int(literal[1]) {
		return nil, errMessage
	}
	return literal[6+int(literal[1]):], nil
}

func sessionCipher(key *rsa.PrivateKey, wrapped []byte) (cipher.Block, error) {
	const header = 12 // the version, the key's id, the algorithm, and the length of the number
	if len(wrapped) <= header || len(wrapped) > header+key.Size() || wrapped[0] != 3 {
		return nil, errMessage
	}
	number := new(big.Int).SetBytes(wrapped[header:]).FillBytes(make([]byte, key.Size()))
	//lint:ignore SA1019 OpenPGP requires this padding.
	session, err := rsa.DecryptPKCS1v15(nil, key, number)
	if err != nil || len(session) < 3 {
		return nil, errMessage
	}
	defer clear(session)
	return aes.NewCipher(session[1 : len(session)-2]) // between the algorithm and a checksum
}

// unframe returns a copy of the first packet's body, which may come in parts. It is nil unless the packet has this tag.
func unframe(tag byte, b []byte) (body, rest []byte) {
	if len(b) == 0 || b[0] != 0xc0|tag {
		return nil, nil
	}
	body = make([]byte, 0, len(b))
	rest = b[1:]
	for len(rest) > 0 && rest[0] >= 224 && rest[0] < 255 {
		size := 1 << (rest[0] & 0x1f)
		if size >= len(rest) {
			return nil, nil
		}
		body = append(body, rest[1:1+size]...)
		rest = rest[1+size:]
	}
	size, used, ok := pgpLength(rest)
	if !ok || size < 0 || size > len(rest)-used {
		return nil, nil
	}
	return append(body, rest[used:used+size]...), rest[used+size:]
}
