// Package pki contains the two CAs that are kept on a workstation: the CA of the operators, and the root CA of a
// cluster. A signing request contributes only its public key to a certificate.
package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha1"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/nodekey"
)

// Pair is a certificate and its key, both in PEM.
type Pair struct{ Certificate, Key []byte }

// CA signs certificates.
type CA struct {
	Certificate *x509.Certificate
	Key         crypto.Signer
	// Earlier are the CAs that it has replaced, the newest first.
	Earlier []CA

	isRevived bool // see [CA.revived]
}

// CheckExpiry returns an error if the CA has expired. The error calls it "the CA " + which.
func (ca CA) CheckExpiry(which string) error {
	if !ca.hasExpired() {
		return nil
	}
	return hints.With(fmt.Errorf("the CA %s expired on %s", which, ca.Certificate.NotAfter.Format(time.DateOnly)), expiredHint)
}

const expiredHint = "check this computer's clock; if it is right, renew the CA: see imagebuild help expired-ca"

// CheckStored returns an error if the CA has expired, and has been renewed only in memory. No node trusts that certificate.
func (ca CA) CheckStored() error {
	if !ca.isRevived {
		return nil
	}
	return hints.With(fmt.Errorf("the CA %q has expired", ca.Certificate.Subject.CommonName), expiredHint)
}

// New makes a CA for operators.
func New(name string, notAfter time.Time) (Pair, error) {
	return newCA(pkix.Name{CommonName: name}, notAfter, 0)
}

// newCA makes a CA that allows some levels of CAs below it. It is valid since 1970, so that it can issue a certificate
// for a node whose clock is far behind.
func newCA(subject pkix.Name, notAfter time.Time, levels int) (Pair, error) {
	if err := checkName(subject.CommonName); err != nil {
		return Pair{}, err
	}
	template := caTemplate("", notAfter, levels)
	template.Subject = subject
	return withNewKey(func(key crypto.Signer) (*x509.Certificate, error) {
		id, err := usualKeyID(key.Public())
		if err != nil {
			return nil, err
		}
		template.SubjectKeyId = id
		return CA{Certificate: template, Key: key}.sign(template, key.Public())
	})
}

// usualKeyID follows method 1 of RFC 5280, as most CAs do and package x509 does not. A cross-certificate must have the
// same identifier as the root, also if its issuer ignores the one in the request.
func usualKeyID(public crypto.PublicKey) ([]byte, error) {
	point, err := public.(*ecdsa.PublicKey).Bytes()
	id := sha1.Sum(point)
	return id[:], err
}

func caTemplate(name string, notAfter time.Time, levels int) *x509.Certificate {
	return &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: time.Unix(0, 0),
		NotAfter:  notAfter,
		KeyUsage:  x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		IsCA:      true, MaxPathLen: levels, MaxPathLenZero: levels == 0,
	}
}

// Issue makes a key and a certificate for one operator.
func Issue(ca Pair, name string, role operator.Role, from time.Time, lifetime time.Duration) (Pair, error) {
	signer, err := ca.CA()
	if err != nil {
		return Pair{}, err
	}
	return signer.Issue(Person{Name: name, Role: role}, from, lifetime)
}

// CA parses the pair.
func (p Pair) CA() (CA, error) {
	parsed, err := tls.X509KeyPair(p.Certificate, p.Key)
	if err != nil {
		return CA{}, fmt.Errorf("cannot use the CA: %w", err)
	}
	return CA{Certificate: parsed.Leaf, Key: parsed.PrivateKey.(crypto.Signer)}, nil
}

func checkName(name string) error {
	if strings.TrimSpace(name) == "" || utf8.RuneCountInString(name) > 64 || !utf8.ValidString(name) ||
		strings.ContainsFunc(name, unicode.IsControl) {
		return fmt.Errorf("%q is not a valid name: use 1 to 64 printable characters", name)
	}
	return nil
}

// withNewKey makes a key, and has it certified.
func withNewKey(certify func(crypto.Signer) (*x509.Certificate, error)) (Pair, error) {
	key, err := nodekey.New()
	if err != nil {
		return Pair{}, err
	}
	cert, err := certify(key)
	if err != nil {
		return Pair{}, err
	}
	return encodePair(cert, key)
}

func encodePair(cert *x509.Certificate, key crypto.Signer) (Pair, error) {
	keyPEM, err := nodekey.Encode(key)
	return Pair{certificates.Encode([]*x509.Certificate{cert}), keyPEM}, err
}

func (ca CA) sign(template *x509.Certificate, public crypto.PublicKey) (*x509.Certificate, error) {
	if !ca.Certificate.IsCA {
		return nil, fmt.Errorf("the certificate of %q is not a CA", ca.Certificate.Subject.CommonName)
	}
	template.BasicConstraintsValid = true
	der, err := x509.CreateCertificate(rand.Reader, template, ca.Certificate, public, ca.Key)
	if err != nil {
		return nil, fmt.Errorf("cannot sign the certificate: %w", err)
	}
	return x509.ParseCertificate(der)
}
