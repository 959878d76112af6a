package pki

import (
	"crypto/x509"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestConstrainedRootCertifiesOnlyItsNames(t *testing.T) {
	nodes := scopeOf("vault.test", "10.1.0.0/24", "203.0.113.0/24", "2001:db8:1::/64")
	root, _, err := CreateRoot(t.TempDir(), "root", nodes, time.Now().Add(time.Hour), "admins.test")
	must.NoError(t, err)
	trusted := certificates.Pool(certtest.PEM(root.Certificate))
	for name, want := range map[string]bool{
		"vault.test": true, "A.Vault.test": true, "alice.admins.test": true, "bob.admins.strongroom.invalid": true,
		"10.200.0.1": true, "192.168.0.1": true, "fd00::1": true, "203.0.114.1": true, "2001:db8:2::1": true,
		"myvault.test": false, "test": false, "www.example.net": false, "198.51.100.1": false, "2001:db9::1": false,
	} {
		leaf := &x509.Certificate{NotAfter: root.Certificate.NotAfter, DNSNames: []string{name}}
		if address := net.ParseIP(name); address != nil {
			leaf.DNSNames = nil
			leaf.IPAddresses = []net.IP{address}
		}
		signed := must.Get(root.sign(leaf, certtest.NewKey(t).Public()))
		verified := certificates.VerifyAt([]*x509.Certificate{signed}, trusted, "", time.Now())
		predicted := CheckConstraints(root.Certificate, []string{name})
		if (verified == nil) != want || (predicted == nil) != want {
			t.Errorf("%s: a client says %v, and the check %v", name, verified, predicted)
		}
	}
}

func TestNamesOutsideTheConstraintsAreNotSigned(t *testing.T) {
	newCluster(t)
	root := must.Get(OpenRoot("."))
	must.NoError(t, root.Nodes.Add("other.test"))
	_, err := root.SignNode(certtest.NewKey(t).Public(), []string{"other.test"}, time.Hour)
	if err == nil || !strings.Contains(hints.Render(err), "change the root CA") {
		t.Errorf("for a node, got %v", err)
	}
	_, _, err = Order{Path: "bob.pem", Person: Person{Name: "bob", Logins: []string{"bob.people.test"}}}.Fill(".")
	if err == nil || !strings.Contains(hints.Render(err), "admins.test") {
		t.Errorf("for a login, got %v", err)
	}
	_, _, err = Order{Path: "bob.pem", Person: Person{Name: "bob", Logins: []string{"bob.admins.test"}}}.Fill(".")
	must.NoError(t, err)
}
