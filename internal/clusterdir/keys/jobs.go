package keys

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// isJob reports whether the person is a fetcher or a provisioner.
func (p Person) isJob() bool { return p.Role == operator.Fetcher || p.Role == clusterdir.Provisioner }

// loginHeading precedes the second certificate in the grant of a provisioner.
const loginHeading = "# For the login to the server:\n"

// SplitGrant returns the certificates in the content of a grant, each with its key. Only a provisioner has one for the server.
func SplitGrant(content []byte) (forOperatorAPI, forServer []byte) {
	forOperatorAPI, forServer, _ = bytes.Cut(content, []byte(loginHeading))
	return forOperatorAPI, forServer
}

func (g *grantor) fillJob(fresh *Grant) ([]byte, error) {
	ca := g.operators.Certificate
	fresh.CA = fingerprint(ca.RawSubjectPublicKeyInfo)
	if fresh.Role == operator.Fetcher {
		return g.certify(fresh, operator.Fetcher, jobLifetime)
	}
	asReader, err := g.certify(fresh, operator.Reader, jobLifetime)
	if err != nil {
		return nil, err
	}
	defer clear(asReader)
	login, err := g.certifyLogin(fresh)
	if err != nil {
		return nil, err
	}
	defer clear(login)
	return slices.Concat(asReader, []byte(loginHeading), login), nil
}

// loginName is the common name of a provisioner, which the audit log shows.
func loginName(name string) string { return strings.ToLower(name) + "@provisioners" }

// certifyLogin returns a provisioner's certificate for the server with its key, and adds it to the grant.
func (g *grantor) certifyLogin(fresh *Grant) ([]byte, error) {
	root, err := pki.OpenRoot(g.dir.Path(clusterdir.KeysDir))
	if err != nil {
		return nil, err
	}
	ca := root.Signer()
	pair, err := Issue(ca, pki.Person{Name: loginName(fresh.Name), Pinned: true}, jobLifetime)
	if err != nil {
		return nil, err
	}
	parsed, err := tls.X509KeyPair(pair, pair)
	if err != nil {
		return nil, err
	}
	fresh.Login = string(certificates.Encode([]*x509.Certificate{parsed.Leaf}))
	g.HadProvisioners = true
	return pair, nil
}

// Provisioner is a user whom the server should admit.
type Provisioner struct {
	Name string
	// Certificate is nil until the steps of [Plan] have issued it.
	Certificate *x509.Certificate
}

// HadProvisioners reports whether a directory has ever given out a provisioner's certificate.
func HadProvisioners(dir clusterdir.Directory) bool {
	g, err := readGrants(dir)
	return err == nil && g.HadProvisioners
}

// Provisioners returns those whom the folder names. Only an admin can call it.
func Provisioners(r *clusterdir.Run) ([]Provisioner, error) {
	p, err := newPlanner(r)
	if err != nil {
		return nil, err
	}
	var all []Provisioner
	for _, person := range p.people {
		if person.Role != clusterdir.Provisioner {
			continue
		}
		login, err := p.loginOf(person)
		if err != nil {
			return nil, err
		}
		all = append(all, Provisioner{person.Name, login})
	}
	return all, nil
}

// loginOf checks the issuer, because no plan shows the record, and anybody who can commit could write a certificate there.
func (p *planner) loginOf(person Person) (*x509.Certificate, error) {
	if p.due(person) != "" || p.needsGeneration() {
		return nil, nil
	}
	dir := p.run.Dir
	root, err := pki.OpenRoot(dir.Path(clusterdir.KeysDir))
	if err != nil {
		return nil, err
	}
	recorded, err := certificates.Parse([]byte(p.of(person.Name).Login))
	isOurs := err == nil && recorded[0].Subject.CommonName == loginName(person.Name) &&
		recorded[0].CheckSignatureFrom(root.Signer().Certificate) == nil
	if !isOurs {
		return nil, hints.With(fmt.Errorf("%s contains a login for %s that this directory has not issued", dir.Path(grantsFile), person.Name),
			"find out who has changed the file; to issue a new login, delete "+dir.Path(person.grantFile())+", and run "+dir.Command("up"))
	}
	return recorded[0], nil
}
