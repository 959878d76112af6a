package pki

import (
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/nodekey"
)

// Person is the holder of a client certificate, which is either for the operator's API or for logins to the server.
type Person struct {
	Name   string
	Role   operator.Role // for the operator's API
	Logins []string      // DNS names, for the server
	Pinned bool          // for a role of the server that trusts only this certificate, which then needs no DNS name
}

func (p Person) isForServer() bool { return len(p.Logins) > 0 || p.Pinned }

// PersonOf returns the holder of a certificate.
func PersonOf(cert *x509.Certificate) Person {
	p := Person{Name: cert.Subject.CommonName, Role: operator.ClientOf(cert).Role}
	if p.Role == "" {
		p.Logins = cert.DNSNames
	}
	return p
}

func (p Person) String() string {
	if len(p.Logins) > 0 {
		return "the login as " + strings.Join(p.Logins, ", ")
	}
	return fmt.Sprintf("%q with the role %s", p.Name, p.Role)
}

func (p Person) check() error {
	for _, login := range p.Logins {
		if !isDNSName(login) {
			return fmt.Errorf("%q is not a DNS name such as alice.admins.example.net", login)
		}
	}
	if !p.isForServer() {
		if _, err := operator.ParseRole(string(p.Role)); err != nil {
			return err
		}
	}
	return checkName(p.Name)
}

// skew is how far a node's clock may be behind the issuer's.
const skew = 5 * time.Minute

// Issue makes a key and a certificate for a person, which is followed by one from each earlier CA.
func (ca CA) Issue(p Person, from time.Time, lifetime time.Duration) (Pair, error) {
	key, err := nodekey.New()
	if err != nil {
		return Pair{}, err
	}
	cert, err := ca.signPerson(p, key.Public(), from, lifetime)
	if err != nil {
		return Pair{}, err
	}
	bridges, err := ca.bridges(p, cert)
	if err != nil {
		return Pair{}, err
	}
	pair, err := encodePair(cert, key)
	pair.Certificate = append(pair.Certificate, certificates.Encode(bridges)...)
	return pair, err
}

func (ca CA) signPerson(p Person, public crypto.PublicKey, from time.Time, lifetime time.Duration) (*x509.Certificate, error) {
	if err := p.check(); err != nil {
		return nil, err
	}
	if lifetime <= 0 {
		return nil, errors.New("the lifetime must be positive")
	}
	until := from.Add(lifetime)
	if until.After(ca.Certificate.NotAfter) {
		return nil, hints.With(fmt.Errorf("the certificate would outlive the CA, which expires on %s",
			ca.Certificate.NotAfter.Format(time.DateOnly)), "choose a shorter lifetime, or make a new CA")
	}
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: p.Name},
		DNSNames:    p.Logins,
		NotBefore:   from.Add(-skew),
		NotAfter:    until,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if !p.isForServer() {
		template.Subject.OrganizationalUnit = p.Role.Units()
	}
	return ca.sign(template, public)
}
