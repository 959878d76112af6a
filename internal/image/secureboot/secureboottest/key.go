// Package secureboottest creates keys and certificates for tests.
package secureboottest

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// Epoch is within the validity of the certificates.
var Epoch = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

// Key creates a key.
func Key(t testing.TB, bits int) *rsa.PrivateKey {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, bits)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// Certificate creates a certificate for a key, valid for some years around Epoch.
func Certificate(t testing.TB, key crypto.Signer) *x509.Certificate {
	t.Helper()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(4711), Subject: pkix.Name{CommonName: "Strongroom test"},
		NotBefore: Epoch.AddDate(-5, 0, 0), NotAfter: Epoch.AddDate(10, 0, 0), KeyUsage: x509.KeyUsageDigitalSignature,
	}
	return certtest.Sign(t, template, template, key.Public(), key)
}

// KeyPEM returns the key in PEM.
func KeyPEM(t testing.TB, key crypto.Signer) []byte {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}

// CertificatePEM returns the certificate in PEM.
func CertificatePEM(c *x509.Certificate) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
}

// Files writes a new key and its certificate.
func Files(t testing.TB) (key, certificate string) {
	t.Helper()
	dir, private := t.TempDir(), Key(t, 2048)
	key, certificate = filepath.Join(dir, "key.pem"), filepath.Join(dir, "certificate.pem")
	for name, text := range map[string][]byte{key: KeyPEM(t, private), certificate: CertificatePEM(Certificate(t, private))} {
		if err := os.WriteFile(name, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return key, certificate
}
