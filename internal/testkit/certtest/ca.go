package certtest

import (
	"crypto/ecdsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"testing"
)

// CA is a certificate authority for one test.
type CA struct {
	t    testing.TB
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	PEM  []byte
}

// NewCA returns a root CA.
func NewCA(t testing.TB, valid Validity) *CA {
	t.Helper()
	return issueCA(t, nil, valid)
}

// Intermediate returns a CA below this one.
func (ca *CA) Intermediate(valid Validity) *CA {
	ca.t.Helper()
	return issueCA(ca.t, ca, valid)
}

func issueCA(t testing.TB, parent *CA, valid Validity) *CA {
	t.Helper()
	key := NewKey(t)
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "test CA"},
		NotBefore: valid.From, NotAfter: valid.Until,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	signer, signerKey := template, key
	if parent != nil {
		signer, signerKey = parent.cert, parent.key
		template.Subject.CommonName = "test intermediate"
	}
	cert := Sign(t, template, signer, key.Public(), signerKey)
	return &CA{t: t, cert: cert, key: key, PEM: PEM(cert)}
}

// Issue returns a certificate for host names and addresses, and its key.
func (ca *CA) Issue(valid Validity, hosts ...string) (certPEM, keyPEM []byte) {
	ca.t.Helper()
	return ca.IssueFor([]x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}, valid, hosts...)
}

// IssueFor is Issue with the usages of the certificate; without any it is valid for all.
func (ca *CA) IssueFor(usages []x509.ExtKeyUsage, valid Validity, hosts ...string) (certPEM, keyPEM []byte) {
	ca.t.Helper()
	key := NewKey(ca.t)
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "test node"},
		NotBefore: valid.From, NotAfter: valid.Until,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: usages,
	}
	for _, h := range hosts {
		if ip := net.ParseIP(h); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, h)
		}
	}
	return PEM(Sign(ca.t, template, ca.cert, key.Public(), ca.key)), KeyPEM(ca.t, key)
}
