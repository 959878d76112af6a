package pki

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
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

func TestCAThatCannotServeAClusterIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	nodes := Scope{Domains: []string{"vault.test"}}
	_, _, err := CreateRoot("parent", "parent", nodes, time.Now().Add(time.Hour))
	must.NoError(t, err)
	for options, want := range map[string]string{
		"-CA parent/ca.pem -CAkey parent/ca-key.pem":       "not a root CA",
		"-addext basicConstraints=CA:TRUE,pathlen:0":       "path length",
		"-addext nameConstraints=permitted;DNS:vault.test": "name constraints",
		"-addext extendedKeyUsage=serverAuth":              "clientAuth",
	} {
		const command = "req -x509 -noenc -subj /CN=own -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout ca-key.pem -out ca.pem "
		must.NoError(t, exec.Command("openssl", strings.Fields(command+options)...).Run())
		if _, _, err := CreateRoot(".", "new", nodes, time.Now().Add(time.Hour)); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: got %v, want %q", options, err, want)
		}
	}
}

func TestKeyInThePublicFileIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	pair := must.Get(newCA(pkix.Name{CommonName: "own"}, time.Now().Add(time.Hour), 1))
	must.Get(pair.Write(RootCertificateFile, false))
	must.Get(pair.Write(RootKeyFile, false))
	_, _, err := CreateRoot(".", "new", Scope{Domains: []string{"vault.test"}}, time.Now().Add(time.Hour))
	if err == nil || !strings.Contains(err.Error(), "contains a private key") {
		t.Errorf("got %v", err)
	}
}

// The procedure that changes a CA opens it first, so it would end with the same error.
func TestExpiredCAIsNotSentToAChangeOfTheCA(t *testing.T) {
	t.Chdir(t.TempDir())
	pair := must.Get(NewRoot("own", time.Now().Add(-time.Minute)))
	must.NoError(t, os.WriteFile(RootCertificateFile, pair.Certificate, 0o644))
	must.NoError(t, os.WriteFile(RootKeyFile, pair.Key, 0o600))

	_, err := OpenRoot(".")

	if err == nil || !strings.Contains(err.Error(), "expired on") || !strings.HasSuffix(hints.Render(err), "imagebuild help expired-ca") {
		t.Errorf("got %v", err)
	}
}

func TestCreatingAnExpiredCAAgainRenewsIt(t *testing.T) {
	dir := t.TempDir()
	nodes := Scope{Domains: []string{"vault.test"}}
	past := time.Now().Add(-time.Hour)
	future := time.Now().AddDate(1, 0, 0)
	for _, files := range [][2]string{{RootCertificateFile, RootKeyFile}, {CertificateFile, KeyFile}} {
		must.Get(store(must.Get(NewRoot("own", past)), filepath.Join(dir, files[0]), filepath.Join(dir, files[1])))
	}
	before := must.Get(OpenOperators(dir))

	operators, created, err := Create(dir, "own", future)
	must.NoError(t, err)
	root, _, err := CreateRoot(dir, "own", nodes, future)
	must.NoError(t, err)

	if created || !before.HasKeyOf(operators) || operators.NotAfter.Before(time.Now()) || root.hasExpired() {
		t.Errorf("created: %t; the CAs end on %s and %s", created, operators.NotAfter, root.Certificate.NotAfter)
	}
}

func TestCAThatIsOfflineIsNotReplaced(t *testing.T) {
	t.Chdir(t.TempDir())
	nodes := Scope{Domains: []string{"vault.test"}}
	must.NoError(t, nodes.write("."))
	_, _, err := CreateRoot(".", "new", nodes, time.Now().Add(time.Hour))
	if made := must.Get(filepath.Glob("*.pem")); err == nil || len(made) > 0 {
		t.Errorf("got %v and the files %q", err, made)
	}
}

func TestRenewalGivesNobodyTheRoleInACopiedCertificate(t *testing.T) {
	t.Chdir(t.TempDir())
	_, _, err := Create(".", "operators", time.Now().AddDate(1, 0, 0))
	must.NoError(t, err)
	alice := Person{Name: "alice", Role: operator.Admin}
	public := must.Get(must.Get(OpenOperators(".")).Issue(alice, time.Now(), time.Hour)).Certificate
	other := certtest.NewKey(t)
	must.Get(Pair{public, certtest.KeyPEM(t, other)}.Write("with-key.pem", false))
	must.Get(Pair{Certificate: public}.Write("alone.crt", false))
	for want, order := range map[string]Order{
		"does not belong to its certificate": {Path: "with-key.pem"},
		"for another key":                    {Path: "alone.crt", Key: other.Public()},
	} {
		if _, _, err := order.Fill("."); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: got %v, want %q", order.Path, err, want)
		}
	}
	_, _, err = Order{Path: "alone.crt", Key: other.Public(), Person: alice}.Fill(".")
	must.NoError(t, err)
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
