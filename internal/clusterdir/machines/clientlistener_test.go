package machines

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// outsideKey need not be encrypted.
const outsideKey = "../clients.key"

// addClientListener follows the guide, except for the place of the key.
func (s *site) addClientListener(root *certtest.CA) {
	s.write("keys/clients-root.pem", string(root.PEM))
	s.edit(`(?m)^credentials = \[`, `$0 "strongroom.listener.ca=keys/clients-root.pem",
"strongroom.listener.crt=keys/clients.crt", "strongroom.listener.key=`+outsideKey+`",`)
	s.edit(`(?m)^node \{`, `$0
client_listener {
names = ["vault.example.net"]
ca    = "credential:strongroom.listener.ca"
cert  = "credential:strongroom.listener.crt"
key   = "credential:strongroom.listener.key"
}`)
}

func (s *site) writeClientsPair(cert, key []byte) {
	s.write("keys/clients.crt", string(cert))
	s.write(outsideKey, string(key))
}

func TestNewCertificateForClientsOutdatesTheNodes(t *testing.T) {
	s := newSite(t)
	root := certtest.NewCA(t, certtest.Today())
	s.addClientListener(root)
	cert, key := root.Issue(certtest.Today(), "vault.example.net")
	s.writeClientsPair(cert, key)
	expect(t, s.open().Cluster().ClientURL, `^https://vault.example.net:8443$`)
	n := s.start()[1]
	before := s.nodeConfig(n)

	s.writeClientsPair(bytes.ReplaceAll(cert, []byte("\n"), []byte("\r\n")), key)
	if !runs(n, s.nodeConfig(n)) {
		t.Error("other line endings outdate the node")
	}
	cert, key = root.Issue(certtest.Today(), "vault.example.net")
	s.writeClientsPair(cert, key)
	if runs(n, s.nodeConfig(n)) {
		t.Error("a new certificate does not outdate the node")
	}
	if values := must.Get(s.open().Credentials(n, s.credentialsDue(n, before))); len(values) != 2 || !bytes.Equal(values["strongroom.listener.crt"], cert) {
		t.Errorf("the node would get %v", values)
	}
}

func TestFilesThatClientsWouldRefuseAreRefused(t *testing.T) {
	s := newSite(t)
	root := certtest.NewCA(t, certtest.Today())
	s.addClientListener(root)
	var view clusterdir.View
	check := func(cert, key []byte) error {
		s.writeClientsPair(cert, key)
		return s.open().CheckClientListener(view)
	}
	expect(t, s.open().CheckClientListener(view), `cannot read the credential strongroom.listener.crt`)

	cert, key := root.Issue(certtest.Today(), "vault.example.net")
	expect(t, check(cert, key), none)
	otherCert, otherKey := root.Issue(certtest.Today(), "other.example.net")
	expect(t, check(cert, otherKey), `does not match`)
	expect(t, check(otherCert, otherKey), `not valid for vault.example.net`)
	expect(t, check(root.Intermediate(certtest.Today()).Issue(certtest.Today(), "vault.example.net")), `append the intermediate`)

	expired := certtest.Validity{From: time.Now().Add(-2 * time.Hour), Until: time.Now().Add(-time.Hour)}
	cert, key = root.Issue(expired, "vault.example.net")
	expect(t, check(cert, key), `expired at`)
	view.Nodes = s.start()
	view.Nodes[0].Status.Expiry = expiry.Entry{Name: expiry.ClientListenerName}.Chain(must.Get(certificates.Parse(cert)), nil, nil)
	expect(t, check(cert, key), none)

	weak := must.Get(ecdsa.GenerateKey(elliptic.P224(), rand.Reader))
	template := &x509.Certificate{DNSNames: []string{"vault.example.net"}, NotAfter: time.Now().Add(time.Hour)}
	cert = certtest.PEM(certtest.Sign(t, template, template, weak.Public(), weak))
	s.write("keys/clients-root.pem", string(cert))
	expect(t, check(cert, certtest.KeyPEM(t, weak)), `has a weak key`)

	s.write("keys/clients.key.age", string(key))
	s.edit(`\.\./clients.key`, `keys/clients.key.age`)
	expect(t, s.open().CheckClientListener(view), `clients.key.age is a secret, and is not encrypted.*age -a -R`)
	s.edit(`"strongroom.listener.key=keys/clients.key.age",`, ``)
	expect(t, s.open().CheckClientListener(view), `add "strongroom.listener.key=FILE" to credentials`)
}

func TestListenerThatKeepsTheAdminsOutIsNotSent(t *testing.T) {
	const requires = "tls_require_and_verify_client_cert = true\ntls_client_ca_file = \"credential:strongroom."
	for settings, want := range map[string]string{
		"tls_disable_client_certs = true": `admins could not log in.*tls_disable_client_certs`,
		requires + `clients.ca"`:          `admins could not log in.*tls_client_ca_file`,
		requires + `tls.ca"`:              none,
	} {
		s := newSite(t)
		s.write("keys/clients.pem", string(certtest.NewCA(t, certtest.Today()).PEM))
		s.edit(`(?m)^credentials = \[`, `$0 "strongroom.clients.ca=keys/clients.pem",`)
		s.edit(`(?m)^node \{`, "$0\nserver {\nlistener \"tcp\" {\n"+settings+"\n}\n}")
		expect(t, s.open().CheckClientListener(clusterdir.View{}), want)
	}
}
