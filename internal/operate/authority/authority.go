// Package authority is a minimal CA for the certificates of operators. Any other CA can issue them too.
package authority

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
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

// New makes a CA. It is valid since 1970, so that it can issue a certificate for a node whose clock is far behind.
func New(name string, notAfter time.Time) (Pair, error) {
	return create(&x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: time.Unix(0, 0),
		NotAfter:  notAfter,
		KeyUsage:  x509.KeyUsageCertSign,
		IsCA:      true, BasicConstraintsValid: true, MaxPathLenZero: true,
	}, nil)
}

// skew is how far a node's clock may be behind the issuer's.
const skew = 5 * time.Minute

// Issue makes a key and a certificate for one person or program.
func Issue(ca Pair, name string, role operator.Role, from time.Time, lifetime time.Duration) (Pair, error) {
	issuer, err := tls.X509KeyPair(ca.Certificate, ca.Key)
	if err != nil {
		return Pair{}, fmt.Errorf("cannot use the CA: %w", err)
	}
	if _, err := operator.ParseRole(string(role)); err != nil {
		return Pair{}, err
	}
	switch until := from.Add(lifetime); {
	case !issuer.Leaf.IsCA:
		return Pair{}, fmt.Errorf("the certificate of %q is not a CA", issuer.Leaf.Subject.CommonName)
	case lifetime <= 0:
		return Pair{}, errors.New("the lifetime must be positive")
	case until.After(issuer.Leaf.NotAfter):
		return Pair{}, hints.With(fmt.Errorf("the certificate would outlive the CA, which expires on %s",
			issuer.Leaf.NotAfter.Format(time.DateOnly)), "choose a shorter lifetime, or make a new CA")
	}
	return create(&x509.Certificate{
		Subject:     pkix.Name{CommonName: name, OrganizationalUnit: []string{role.Unit()}},
		NotBefore:   from.Add(-skew),
		NotAfter:    from.Add(lifetime),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},

		BasicConstraintsValid: true,
	}, &issuer)
}

// create makes a key and its certificate, which is self-signed if there is no issuer.
func create(template *x509.Certificate, issuer *tls.Certificate) (Pair, error) {
	name := template.Subject.CommonName
	if strings.TrimSpace(name) == "" || utf8.RuneCountInString(name) > 64 || !utf8.ValidString(name) ||
		strings.ContainsFunc(name, unicode.IsControl) {
		return Pair{}, fmt.Errorf("%q is not a valid name: use 1 to 64 printable characters", name)
	}
	key, err := nodekey.New()
	if err != nil {
		return Pair{}, err
	}
	keyPEM, err := nodekey.Encode(key)
	if err != nil {
		return Pair{}, err
	}
	parent, signer := template, any(key)
	if issuer != nil {
		parent, signer = issuer.Leaf, issuer.PrivateKey
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return Pair{}, fmt.Errorf("cannot sign the certificate: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return Pair{}, err
	}
	return Pair{certificates.Encode([]*x509.Certificate{cert}), keyPEM}, nil
}
