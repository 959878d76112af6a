package secureboot

import (
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// minimumBits is the smallest secure RSA key size, which all firmware of the last ten years supports.
const minimumBits = 2048

// Identity is a signing key with its certificate.
type Identity struct {
	signer      crypto.Signer
	certificate *x509.Certificate
}

// New returns an identity, or an error for a key or certificate that firmware would reject. Firmware ignores the dates, and
// so does New: a renewed certificate would have to be enrolled on every machine.
func New(signer crypto.Signer, certificate *x509.Certificate) (Identity, error) {
	public, ok := signer.Public().(*rsa.PublicKey)
	if !ok {
		return Identity{}, hints.With(fmt.Errorf("unsupported key type %T: UEFI Secure Boot requires an RSA key", signer.Public()), "openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:2048 -out key.pem")
	}
	if public.N.BitLen() < minimumBits {
		return Identity{}, fmt.Errorf("the key is too short: %d bits, want at least %d", public.N.BitLen(), minimumBits)
	}
	if !public.Equal(certificate.PublicKey) {
		return Identity{}, fmt.Errorf("the certificate %q does not match the key", certificate.Subject)
	}
	if certificate.KeyUsage != 0 && certificate.KeyUsage&x509.KeyUsageDigitalSignature == 0 {
		return Identity{}, errors.New("the certificate's key usage does not include digitalSignature")
	}
	return Identity{signer, certificate}, nil
}

// ParseCertificate parses a single certificate in PEM or DER.
func ParseCertificate(text []byte) (*x509.Certificate, error) {
	blocks, err := certificates.Blocks(text)
	if err != nil {
		return nil, err
	}
	der := text
	if len(blocks) > 0 {
		der = nil
	}
	for _, block := range blocks {
		if block.Type != "CERTIFICATE" {
			continue // the file may also have the key
		}
		if der != nil {
			return nil, fmt.Errorf("line %d: more than one certificate, want only that of the key", block.Line)
		}
		der = block.Bytes
	}
	if len(der) == 0 {
		return nil, errors.New("no certificate")
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("invalid X.509 certificate: %w", err)
	}
	return certificate, nil
}

// Fingerprint returns the SHA-256 of the certificate in DER.
func (i Identity) Fingerprint() [sha256.Size]byte { return sha256.Sum256(i.certificate.Raw) }

// Certificate returns the certificate.
func (i Identity) Certificate() *x509.Certificate { return i.certificate }
