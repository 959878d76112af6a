package certtest

import (
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Fixed returns a self-signed certificate in DER that depends only on the arguments.
func Fixed(name string, serial int64) []byte {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(serial), Subject: pkix.Name{CommonName: name}}
	return must.Get(x509.CreateCertificate(nil, template, template, key.Public(), key))
}
