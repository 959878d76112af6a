package certtest

import (
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// SignRequest returns a certificate for servers and clients, with the key and the names of a signing request in PEM or
// DER. The changes are applied before it is signed.
func (ca *CA) SignRequest(request []byte, valid Validity, changes ...func(*x509.Certificate)) (certPEM []byte) {
	ca.t.Helper()
	if block, _ := pem.Decode(request); block != nil {
		request = block.Bytes
	}
	csr, err := x509.ParseCertificateRequest(request)
	must.NoError(ca.t, err)
	must.NoError(ca.t, csr.CheckSignature())
	template := &x509.Certificate{
		Subject: csr.Subject, DNSNames: csr.DNSNames, IPAddresses: csr.IPAddresses, PublicKey: csr.PublicKey,
		NotBefore: valid.From, NotAfter: valid.Until,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, change := range changes {
		change(template)
	}
	return PEM(Sign(ca.t, template, ca.cert, template.PublicKey, ca.key))
}

// SignCA is [CA.SignRequest] for a request that states the extensions of a CA, which it copies.
func (ca *CA) SignCA(request []byte, valid Validity, changes ...func(*x509.Certificate)) (certPEM []byte) {
	ca.t.Helper()
	block, _ := pem.Decode(request)
	csr, err := x509.ParseCertificateRequest(block.Bytes)
	must.NoError(ca.t, err)
	asked := &x509.Certificate{RawSubject: csr.RawSubject, ExtraExtensions: csr.Extensions, NotBefore: valid.From, NotAfter: valid.Until}
	template := Sign(ca.t, asked, ca.cert, csr.PublicKey, ca.key)
	for _, change := range changes {
		change(template)
	}
	return PEM(Sign(ca.t, template, ca.cert, template.PublicKey, ca.key))
}

// Constrained returns a CA below this one, whose name constraints permit only one domain.
func (ca *CA) Constrained(valid Validity, domain string) *CA {
	ca.t.Helper()
	return ca.IntermediateWith(valid, func(c *x509.Certificate) { c.PermittedDNSDomains = []string{domain} })
}

// IntermediateWith returns a CA below this one, whose certificate is changed before it is signed.
func (ca *CA) IntermediateWith(valid Validity, change func(*x509.Certificate)) *CA {
	ca.t.Helper()
	below := ca.Intermediate(valid)
	change(below.cert)
	below.cert = Sign(ca.t, below.cert, ca.cert, below.key.Public(), ca.key)
	below.PEM = PEM(below.cert)
	return below
}

// LoadCA returns a CA that something else has made, from its certificate and its ECDSA key in PEM.
func LoadCA(t testing.TB, certPEM, keyPEM []byte) *CA {
	t.Helper()
	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	must.NoError(t, err)
	return &CA{t: t, cert: pair.Leaf, key: pair.PrivateKey.(*ecdsa.PrivateKey), PEM: certPEM}
}

// Redate returns a certificate of this CA with the key, the names and the usages of another one.
func (ca *CA) Redate(cert *x509.Certificate, valid Validity) *x509.Certificate {
	ca.t.Helper()
	template := *cert
	template.SerialNumber = nil
	template.SignatureAlgorithm = x509.UnknownSignatureAlgorithm // that of the CA's key
	template.NotBefore = valid.From
	template.NotAfter = valid.Until
	return Sign(ca.t, &template, ca.cert, cert.PublicKey, ca.key)
}
