package operator

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/carenewal"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
)

// Authenticator decides who is an operator, for the operator's API and for the agent's port.
type Authenticator struct {
	// Expiry is that of the last of the operators' CAs.
	Expiry time.Time

	operators []*x509.Certificate
	cluster   []*x509.Certificate
	revoked   []string
}

// NewAuthenticator parses the certificates of an operator block.
func NewAuthenticator(s node.OperatorSettings) (*Authenticator, error) {
	cas, err := certificates.Parse([]byte(s.CA))
	if err != nil {
		return nil, err
	}
	a := &Authenticator{operators: cas, revoked: s.Block.Revoked}
	for _, ca := range cas {
		if ca.NotAfter.After(a.Expiry) {
			a.Expiry = ca.NotAfter
		}
	}
	a.cluster, _ = certificates.Parse([]byte(s.ClusterCA)) // empty if the node has none
	return a, nil
}

// maxChain limits the work that a stranger's certificates cause.
const maxChain = 5

// rootsFor accepts a client's renewal of a CA once all CAs have expired, because nobody could bring the node a new one
// otherwise. Only the CA's key makes a renewal. A CA that has expired before another one stays expired.
func (a *Authenticator) rootsFor(chain []*x509.Certificate, date time.Time) *x509.CertPool {
	roots := x509.NewCertPool()
	var last []*x509.Certificate
	for _, ca := range a.operators {
		roots.AddCert(ca)
		if ca.NotAfter.Equal(a.Expiry) {
			last = append(last, ca)
		}
	}
	if date.After(a.Expiry) {
		for _, renewed := range carenewal.In(chain, last, a.revoked) {
			roots.AddCert(renewed)
		}
	}
	return roots
}

// VerifyAt returns the path from a client's certificate to one of the operators' CAs.
func (a *Authenticator) VerifyAt(chain []*x509.Certificate, date time.Time) ([]*x509.Certificate, error) {
	if len(chain) > maxChain {
		return nil, fmt.Errorf("the client has presented more than %d certificates", maxChain)
	}
	intermediates := x509.NewCertPool()
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	paths, err := chain[0].Verify(x509.VerifyOptions{Roots: a.rootsFor(chain, date), Intermediates: intermediates, CurrentTime: date,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	if err != nil {
		return nil, err
	}
	for _, c := range slices.Concat(paths...) {
		if slices.ContainsFunc(a.cluster, func(ca *x509.Certificate) bool {
			return bytes.Equal(ca.RawSubjectPublicKeyInfo, c.RawSubjectPublicKeyInfo)
		}) {
			return nil, errors.New("the certificate is from the cluster's CA")
		}
	}
	return paths[0], nil
}

// Issued returns an error unless one of the operators' CAs has issued a certificate, whatever the date is. A CA is
// valid at the start or at the end of what it issues.
func (a *Authenticator) Issued(chain []*x509.Certificate) error {
	if _, err := a.VerifyAt(chain, chain[0].NotBefore); err == nil {
		return nil
	}
	if _, err := a.VerifyAt(chain, chain[0].NotAfter); err == nil {
		return nil
	}
	_, err := a.VerifyAt(chain, time.Now()) // a certificate that begins before its CA and ends after it
	return err
}

// Authenticate identifies the holder of a certificate. The client is valid for the log even with an error.
func (a *Authenticator) Authenticate(chain []*x509.Certificate, now time.Time) (Client, error) {
	client := ClientOf(chain[0])
	refuse := func(hint, format string, args ...any) (Client, error) {
		client.Role = ""
		return client, Errorf(Unauthenticated, hint, "the certificate of %.64q %s", client.Name,
			fmt.Sprintf(format, args...))
	}
	const again = "pull the cluster's directory if you use one, or else get a new one with imagebuild certificate issue"
	path, err := a.VerifyAt(chain, now)
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	switch {
	case isInvalid && invalid.Reason == x509.Expired:
		return refuse(again+"; if the node's clock is wrong, pass its time to imagebuild certificate issue --from",
			"is not valid now: %.64q is valid from %s to %s, and the node's clock shows %s", invalid.Cert.Subject.CommonName,
			stamp(invalid.Cert.NotBefore), stamp(invalid.Cert.NotAfter), stamp(now))
	case err != nil:
		return refuse(again, "is not accepted: %v", err)
	case slices.ContainsFunc(path, func(c *x509.Certificate) bool {
		return slices.Contains(a.revoked, c.SerialNumber.Text(16))
	}):
		return refuse(again, "is revoked")
	case client.Name == "":
		return refuse("issue one whose subject has a common name (CN)", "does not name its holder")
	case client.Role == "":
		return refuse("its subject needs an organizational unit such as OU="+Reader.Unit(), "has no role")
	}
	return client, nil
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
