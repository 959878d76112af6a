package authority

import (
	"crypto/x509"
	"net"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestCAOfOpenSSLIsKeptAndSigns(t *testing.T) {
	for _, key := range []string{"rsa:2048", "ec -pkeyopt ec_paramgen_curve:P-384"} {
		dir := t.TempDir()
		openssl := exec.Command("openssl", strings.Fields("req -x509 -noenc -days 100 -subj /CN=earlier -newkey "+key+
			" -keyout ca-key.pem -out ca.pem")...)
		openssl.Dir = dir
		must.NoError(t, openssl.Run())
		root, created, err := CreateRoot(dir, "new", Scope{Domains: []string{"vault.test"}}, time.Now().Add(time.Hour))
		must.NoError(t, err)
		ca := must.Get(root.SignIntermediate(certtest.NewKey(t).Public(), "nodes"))
		if created || ca.Issuer.CommonName != "earlier" || !ca.NotAfter.Equal(root.Certificate.NotAfter) {
			t.Errorf("%s: created %v, issuer %s, until %s", key, created, ca.Issuer, ca.NotAfter)
		}
	}
}

func TestIntermediateIsConstrainedForEveryTypeOfName(t *testing.T) {
	root, _, err := CreateRoot(t.TempDir(), "root", Scope{Domains: []string{"vault.test"}}, time.Now().Add(time.Hour))
	must.NoError(t, err)
	key := certtest.NewKey(t)
	ca := must.Get(root.SignIntermediate(key.Public(), "nodes"))
	for name, leaf := range map[string]*x509.Certificate{
		"node":   {DNSNames: []string{"a.vault.test"}},
		"person": {DNSNames: []string{"alice.test"}},
		"IPv4":   {IPAddresses: []net.IP{net.ParseIP("192.0.2.1")}},
		"IPv6":   {IPAddresses: []net.IP{net.ParseIP("2001:db8::1")}},
		"e-mail": {EmailAddresses: []string{"alice@vault.test"}},
		"URI":    {URIs: []*url.URL{{Scheme: "spiffe", Host: "vault.test"}}},
	} {
		leaf.NotAfter = ca.NotAfter
		chain := []*x509.Certificate{certtest.Sign(t, leaf, ca, key.Public(), key), ca}
		err := certificates.VerifyAt(chain, certificates.Pool(certtest.PEM(root.Certificate)), "", time.Now())
		if (err == nil) != (name == "node") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzScope(f *testing.F) {
	f.Add([]byte("# nodes\r\nVault.test\r\n10.0.1.7/24 # one\n2001:db8::1\n"))
	f.Fuzz(func(t *testing.T, content []byte) {
		s, err := parseScope(content)
		if err != nil {
			return
		}
		var ca x509.Certificate
		s.constrain(&ca)
		if !s.Constrains(&ca) || s.Check(s.Domains) != nil {
			t.Errorf("the scope %s does not recognize itself", s)
		}
	})
}

func FuzzRequest(f *testing.F) {
	f.Add(must.Get(Request(filepath.Join(f.TempDir(), "key"))))
	f.Fuzz(func(t *testing.T, content []byte) {
		if key, err := ParseRequest(content); (key == nil) == (err == nil) {
			t.Errorf("got %v and %v", key, err)
		}
	})
}
