package appraise

import (
	"crypto"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

// ParseKey reads a pinned attestation key in PEM, as printed by `hostcheck attest --print-key`.
func ParseKey(text []byte) (crypto.PublicKey, error) {
	return certificates.PublicKey(text)
}

// KeyOfCertificate returns the key of an attestation key's certificate if it chains to one of the CA certificates. Intermediate certificates
// may follow it in the same file.
func KeyOfCertificate(chain, caCertificates []byte, now time.Time) (crypto.PublicKey, error) {
	trusted, err := certificates.Parse(caCertificates)
	if err != nil {
		return nil, fmt.Errorf("CA certificates: %w", err)
	}
	presented, err := certificates.Parse(chain)
	if err != nil {
		return nil, fmt.Errorf("certificate of the attestation key: %w", err)
	}
	leaf := presented[0]
	// Attestation keys have extended key usages of their own, none of TLS.
	_, err = leaf.Verify(x509.VerifyOptions{Roots: pool(trusted), Intermediates: pool(presented[1:]), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	if err != nil {
		return nil, fmt.Errorf("the certificate is not trusted: %w", err)
	}
	return leaf.PublicKey, nil
}

func pool(certs []*x509.Certificate) *x509.CertPool {
	p := x509.NewCertPool()
	for _, c := range certs {
		p.AddCert(c)
	}
	return p
}
