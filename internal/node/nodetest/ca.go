package nodetest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// CA is a certificate authority for one test.
type CA struct {
	t    testing.TB
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	PEM  []byte
}

// Validity is the validity period of a certificate.
type Validity = certtest.Validity

// Today returns a period from yesterday until tomorrow.
func Today() Validity {
	return certtest.Today()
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
	key := newKey(t)
	template := &x509.Certificate{
		SerialNumber: serial(t), Subject: pkix.Name{CommonName: "test CA"},
		NotBefore: valid.From, NotAfter: valid.Until,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	signer, signerKey := template, key
	if parent != nil {
		signer, signerKey = parent.cert, parent.key
		template.Subject.CommonName = "test intermediate"
	}
	der, err := x509.CreateCertificate(rand.Reader, template, signer, key.Public(), signerKey)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &CA{t: t, cert: cert, key: key, PEM: block("CERTIFICATE", der)}
}

// Issue returns a certificate for host names and addresses, and its key.
func (ca *CA) Issue(valid Validity, hosts ...string) (certPEM, keyPEM []byte) {
	ca.t.Helper()
	return ca.IssueFor([]x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}, valid, hosts...)
}

// IssueFor is Issue with the usages of the certificate; without any it is valid for all.
func (ca *CA) IssueFor(usages []x509.ExtKeyUsage, valid Validity, hosts ...string) (certPEM, keyPEM []byte) {
	ca.t.Helper()
	key := newKey(ca.t)
	template := &x509.Certificate{
		SerialNumber: serial(ca.t), Subject: pkix.Name{CommonName: "test node"},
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
	der, err := x509.CreateCertificate(rand.Reader, template, ca.cert, key.Public(), ca.key)
	if err != nil {
		ca.t.Fatal(err)
	}
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		ca.t.Fatal(err)
	}
	return block("CERTIFICATE", der), block("PRIVATE KEY", pkcs8)
}

// Credentials returns a node.hcl with TLS material for hosts.
func (ca *CA) Credentials(config string, hosts ...string) node.Credentials {
	ca.t.Helper()
	cert, key := ca.Issue(Today(), hosts...)
	return node.Credentials{Config: []byte(config), Material: reference.Material{
		Cert: cert, Key: reference.NewSecret(key), CA: ca.PEM,
		From: reference.TLS{Cert: node.DefaultCert, Key: node.DefaultKey, CA: node.DefaultCA},
	}}
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func serial(t testing.TB) *big.Int {
	t.Helper()
	n, err := rand.Int(rand.Reader, big.NewInt(1<<62))
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func block(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}
