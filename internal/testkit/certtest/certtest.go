// Package certtest creates keys, certificates and certificate authorities for tests.
package certtest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Validity is the validity period of a certificate.
type Validity struct{ From, Until time.Time }

// Today returns a period from yesterday until tomorrow.
func Today() Validity {
	return Validity{time.Now().Add(-24 * time.Hour), time.Now().Add(24 * time.Hour)}
}

// NewKey returns a P-256 key.
func NewKey(t testing.TB) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must.NoError(t, err)
	return key
}

// Sign issues any certificate for a public key. For a self-signed certificate, the template is also the issuer. A
// template without a serial number gets a random one.
func Sign(t testing.TB, template, issuer *x509.Certificate, public crypto.PublicKey, issuerKey crypto.PrivateKey) *x509.Certificate {
	t.Helper()
	der, err := x509.CreateCertificate(rand.Reader, template, issuer, public, issuerKey)
	must.NoError(t, err)
	certificate, err := x509.ParseCertificate(der)
	must.NoError(t, err)
	return certificate
}

// SelfSigned returns a server certificate that is its own CA, its key, and a pool that trusts it.
func SelfSigned(t testing.TB, from, until time.Time, names ...string) (certPEM, keyPEM []byte, roots *x509.CertPool) {
	t.Helper()
	key := NewKey(t)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "test"}, DNSNames: names, NotBefore: from, NotAfter: until,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	certificate := Sign(t, template, template, key.Public(), key)
	roots = x509.NewCertPool()
	roots.AddCert(certificate)
	return PEM(certificate), KeyPEM(t, key), roots
}

// PEM encodes a certificate.
func PEM(c *x509.Certificate) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
}

// KeyPEM encodes a key as PKCS #8.
func KeyPEM(t testing.TB, key crypto.Signer) []byte {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	must.NoError(t, err)
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}
