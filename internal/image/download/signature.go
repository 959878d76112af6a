package download

import (
	"bytes"
	"crypto"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	pgperrors "github.com/ProtonMail/go-crypto/openpgp/errors"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/strongroom/strongroom/internal/base/hints"
	keyfile "github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/base/text"
)

// keyring has the trusted public keys only.
type keyring struct{ keys openpgp.EntityList }

// normalFingerprint removes separators from a fingerprint.
func normalFingerprint(f string) (string, error) {
	n := strings.ToUpper(strings.NewReplacer(" ", "", ":", "").Replace(f))
	raw, err := hex.DecodeString(n)
	if err != nil || len(raw) != 20 && len(raw) != 32 {
		return "", fmt.Errorf("fingerprint %q: want the 40 or 64 hex digits of the primary key, since shorter key ids can be forged", f)
	}
	return n, nil
}

// newKeyring reads public keys, armored or not, and keeps the pinned ones. A missing one is an error.
func newKeyring(text []byte, fingerprints []string) (keyring, error) {
	all, err := keyfile.KeyRing(text)
	if err != nil {
		return keyring{}, fmt.Errorf("cannot read the public key: %w", err)
	}
	var ring keyring
	var held []string
	for _, e := range all {
		f := fingerprint(e)
		held = append(held, f)
		if slices.Contains(fingerprints, f) {
			ring.keys = append(ring.keys, e)
		}
	}
	for _, f := range fingerprints {
		if !slices.Contains(held, f) {
			return keyring{}, fmt.Errorf("the public key is %s, want the pinned %s", strings.Join(held, ", "), f)
		}
	}
	if len(ring.keys) == 0 {
		return keyring{}, errors.New("no pinned fingerprints")
	}
	return ring, nil
}

func fingerprint(e *openpgp.Entity) string {
	return strings.ToUpper(hex.EncodeToString(e.PrimaryKey.Fingerprint))
}

// verifyAsOfLastDay also accepts what a key had signed before it expired, so that a release of that time can still be
// baked and restored. It is only for the keys in this program, which nobody can update in an old copy.
func (k keyring) verifyAsOfLastDay(signed, signature []byte, at time.Time) error {
	err := k.verify(signed, signature, at)
	if err == nil {
		return nil
	}
	for _, end := range k.ends() {
		if end.Before(at) && k.verify(signed, signature, end.Add(-time.Second)) == nil {
			return nil
		}
	}
	if errors.Is(err, errKeyExpired) {
		return hints.With(err, "check this computer's clock; a release that was signed after the key's end needs a newer Strongroom")
	}
	return err
}

// ends returns when the keys and their subkeys expire.
func (k keyring) ends() []time.Time {
	var all []time.Time
	add := func(key *packet.PublicKey, s *packet.Signature) {
		if s != nil && s.KeyLifetimeSecs != nil && *s.KeyLifetimeSecs > 0 {
			all = append(all, key.CreationTime.Add(time.Duration(*s.KeyLifetimeSecs)*time.Second))
		}
	}
	for _, e := range k.keys {
		own, _ := e.PrimarySelfSignature()
		add(e.PrimaryKey, own)
		for _, subkey := range e.Subkeys {
			add(subkey.PublicKey, subkey.Sig)
		}
	}
	return all
}

var errKeyExpired = errors.New("is expired or not yet valid")

// verify verifies a detached signature, armored or not. Key and signature must be valid at the given time.
func (k keyring) verify(signed, signature []byte, at time.Time) (err error) {
	defer func() {
		if r := recover(); r != nil { // see sign.KeyRing
			err = fmt.Errorf("invalid signature: %v", r)
		}
	}()
	if decoded, err := text.UTF8(signature); err == nil && bytes.Contains(decoded, []byte("-----BEGIN PGP ")) {
		block, err := armor.Decode(bytes.NewReader(decoded))
		if err != nil {
			return fmt.Errorf("cannot read the signature: %w", err)
		}
		if signature, err = io.ReadAll(block.Body); err != nil {
			return fmt.Errorf("cannot read the signature: %w", err)
		}
	}
	issuers, err := issuersOf(signature)
	if err != nil {
		return fmt.Errorf("cannot read the signature: %w", err)
	}
	config := &packet.Config{Time: func() time.Time { return at }}
	signer, err := openpgp.CheckDetachedSignature(k.keys, bytes.NewReader(signed), bytes.NewReader(signature), config)
	when := at.UTC().Format(time.RFC3339)
	var mismatch pgperrors.SignatureError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, pgperrors.ErrUnknownIssuer):
		return fmt.Errorf("signed with unknown key %s, want %s", strings.Join(issuers, ", "), k)
	case errors.Is(err, pgperrors.ErrKeyRevoked):
		return fmt.Errorf("key %s is revoked", fingerprint(signer))
	case errors.Is(err, pgperrors.ErrKeyExpired):
		return fmt.Errorf("key %s %w at %s", fingerprint(signer), errKeyExpired, when)
	case errors.Is(err, pgperrors.ErrSignatureExpired):
		return fmt.Errorf("the signature is expired or not yet valid at %s", when)
	case errors.As(err, &mismatch):
		return fmt.Errorf("invalid signature: the file differs from the one that key %s has signed", strings.Join(issuers, ", "))
	}
	return fmt.Errorf("invalid signature: %w", err)
}

// issuersOf returns the key ids of the signatures in a file, and rejects weak digest algorithms.
func issuersOf(signature []byte) ([]string, error) {
	var ids []string
	packets := packet.NewReader(bytes.NewReader(signature))
	for {
		p, err := packets.Next()
		if errors.Is(err, io.EOF) {
			if ids == nil {
				return nil, errors.New("empty file")
			}
			return ids, nil
		}
		if err != nil {
			return nil, err
		}
		s, ok := p.(*packet.Signature)
		if !ok || s.IssuerKeyId == nil {
			return nil, errors.New("not a detached signature with an issuer")
		}
		if !slices.Contains([]crypto.Hash{crypto.SHA256, crypto.SHA384, crypto.SHA512}, s.Hash) {
			return nil, fmt.Errorf("digest algorithm %s is too weak", s.Hash)
		}
		ids = append(ids, fmt.Sprintf("%016X", *s.IssuerKeyId))
	}
}

func (k keyring) String() string {
	var list []string
	for _, e := range k.keys {
		list = append(list, fingerprint(e))
	}
	return strings.Join(list, ", ")
}
