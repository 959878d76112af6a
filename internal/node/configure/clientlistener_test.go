package configure_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/node/issue"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

const (
	clientsName  = "vault.example.net"
	clientsCert  = "strongroom.listener.crt"
	clientsKey   = "strongroom.listener.key"
	clientsBlock = `client_listener {
  names = ["vault.example.net"]
  ca    = "credential:strongroom.listener.ca"
  %s
}
`
	fromFiles = `cert = "credential:strongroom.listener.crt"
  key  = "credential:strongroom.listener.key"`
)

var lastWeek = certtest.Validity{From: time.Now().Add(-7 * expiry.Day), Until: time.Now().Add(-time.Hour)}

// companyNode has a listener for clients. The company's root has an intermediate, which issues the certificates.
type companyNode struct {
	renewing
	baseline           *baseline.Baseline
	root, intermediate *certtest.CA
}

func newCompanyNode(t *testing.T, source string) *companyNode {
	years := certtest.Validity{From: time.Now().Add(-365 * expiry.Day), Until: time.Now().Add(365 * expiry.Day)}
	n := &companyNode{renewing: renewing{t: t, ca: certtest.NewCA(t, certtest.Today())}, root: certtest.NewCA(t, years)}
	n.intermediate = n.root.Intermediate(years)
	n.o, n.baseline = deployment{server: "vault", blocks: fmt.Sprintf(clientsBlock, source)}.prepare(t, n.ca)
	put(t, n.o.Credentials, "strongroom.listener.ca", string(n.root.PEM))
	return n
}

func (n *companyNode) issue(valid certtest.Validity, name string) credential.Values {
	cert, key := n.intermediate.IssueFor([]x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, valid, name)
	return credential.Values{clientsCert: slices.Concat(cert, n.intermediate.PEM), clientsKey: key}
}

// provide puts values into the node's source, and returns the chain.
func (n *companyNode) provide(values credential.Values) string {
	for name, value := range values {
		put(n.t, n.o.Credentials, name, string(value))
	}
	return string(values[clientsCert])
}

func (n *companyNode) presented() string {
	return read(n.t, n.o.Root, "run/vault/settings/client-listener.pem")
}

func (n *companyNode) reboot() {
	must.NoError(n.t, os.RemoveAll(n.o.Root+"/run/vault"))
	must.NoError(n.t, os.RemoveAll(n.o.Root+"/run/hostcheck"))
	n.configure()
}

func (n *companyNode) listed() expiry.Entry {
	return expiry.Named(must.Get(expiry.Read(n.o.Root+expiry.ConfigurePath)), expiry.ClientListenerName)[0]
}

func TestServerPresentsTheCompanysCertificateOnlyToClientsAndRenewsItWithoutARestart(t *testing.T) {
	binary := servertest.Binary(t, servertest.Vault)
	if !nstest.Inside(t) {
		return
	}
	n := newCompanyNode(t, fromFiles)
	n.provide(n.issue(certtest.Today(), clientsName))
	content := configured(t, n.o, n.baseline)
	for _, path := range []string{"run/vault/tls/ca.crt", node.AgentTLS + "/ca.crt"} {
		if read(t, n.o.Root, path) != string(n.ca.PEM) {
			t.Errorf("%s contains more than the cluster's CA", path)
		}
	}
	put(t, n.o.Root, "server.hcl", strings.NewReplacer(vault.Run, n.o.Root+vault.Run, vault.Data, t.TempDir()).Replace(content))
	server := servertest.Run(t, binary, filepath.Join(n.o.Root, "server.hcl"))
	servertest.NewClient("https://127.0.0.1:8200", n.ca.PEM).AwaitHealth(t, http.StatusNotImplemented)

	serial := func() string {
		conn := must.Get(tls.Dial("tcp", "127.0.0.1:8443", &tls.Config{RootCAs: certificates.Pool(n.root.PEM), ServerName: clientsName}))
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
	}
	first := serial()
	n.provide(n.issue(certtest.Today(), clientsName))
	n.reloaded = func() { n.failing = server.Signal(syscall.SIGHUP) }
	must.Get(n.renew())
	eventually.True(t, "the server presents the new certificate", 20*time.Second, func() bool { return serial() != first })
}

func TestCertificateForClientsNeverKeepsANodeDown(t *testing.T) {
	n := newCompanyNode(t, fromFiles)
	n.configure()
	if own, _ := n.shown(); n.presented() != own || n.listed().StateAt(time.Now()) != expiry.Critical {
		t.Errorf("without a certificate, the listener lacks the node's own, or is listed as %+v", n.listed())
	}

	expired := n.provide(n.issue(lastWeek, clientsName))
	n.reboot()
	if n.presented() != expired || n.listed().StateAt(time.Now()) != expiry.Expired {
		t.Errorf("the listener lacks the expired certificate, or is listed as %+v", n.listed())
	}

	valid := n.provide(n.issue(certtest.Today(), clientsName))
	must.Get(n.renew())
	n.provide(n.issue(certtest.Today(), "other.example.net"))
	if _, err := n.renew(); !strings.Contains(fmt.Sprint(err), "not valid for "+clientsName) || n.presented() != valid {
		t.Errorf("a renewal with a wrong certificate has ended with %v, or has replaced the right one", err)
	}
}

func TestCertificateForClientsIsRenewedWhileAnotherSecretIsAway(t *testing.T) {
	n := newCompanyNode(t, fromFiles+"\n}\nlicense {\nkey = \"file:/etc/license\"")
	put(t, n.o.Root, "etc/license", "first")
	n.provide(n.issue(certtest.Today(), clientsName))
	n.configure()
	must.NoError(t, os.Remove(n.o.Root+"/etc/license"))
	next := n.provide(n.issue(certtest.Today(), clientsName))
	if _, err := n.renew(); err == nil || n.presented() != next || n.reloads != 1 {
		t.Errorf("got %v after %d reloads, or the earlier certificate", err, n.reloads)
	}
}

func TestReloadTakesOnlyACertificateThatClientsAccept(t *testing.T) {
	n := newCompanyNode(t, fromFiles+"\n}\noperator {\nclients = [\"192.0.2.7\"]")
	put(t, n.o.Credentials, node.CredentialOperatorCA, string(certtest.NewCA(t, certtest.Today()).PEM))
	put(t, n.o.Root, "etc/group", read(t, n.o.Root, "etc/group")+"hostcheck-operator:x:0:\n")
	expired := n.provide(n.issue(lastWeek, clientsName))
	n.configure()
	try := func(values credential.Values) (*configure.Trial, error) {
		trial := must.Get(configure.BeginTrial(n.o.Root, nil, false))
		must.NoError(t, trial.Send(credential.Request{Values: values, AllowUnencrypted: true}))
		_, err := configure.Run(t.Context(), n.o)
		return trial, err
	}

	good := n.issue(certtest.Today(), clientsName)
	other := n.issue(certtest.Today(), "other.example.net")
	leaf := certificates.Encode(must.Get(certificates.Parse(good[clientsCert]))[:1])
	tomorrow := certtest.Validity{From: time.Now().Add(expiry.Day), Until: time.Now().Add(2 * expiry.Day)}
	for want, values := range map[string]credential.Values{
		"not valid for " + clientsName: other,
		"does not match":               {clientsCert: good[clientsCert], clientsKey: other[clientsKey]},
		"does not chain up":            {clientsCert: leaf, clientsKey: good[clientsKey]},
		"expired at":                   n.issue(lastWeek, clientsName),
		"not valid before":             n.issue(tomorrow, clientsName),
	} {
		trial, err := try(values)
		if !strings.Contains(hints.Render(err), want) || n.presented() != expired {
			t.Errorf("got %v, want %s and the earlier certificate", err, want)
		}
		must.NoError(t, trial.Revert())
		n.configure()
		must.NoError(t, trial.End())
	}

	trial, err := try(nil)
	if err != nil || !strings.Contains(fmt.Sprint(trial.Warnings().IfAccepted), "expired at") {
		t.Errorf("a reload for another reason has ended with %v and %v", err, trial.Warnings())
	}
	must.NoError(t, trial.Accept())

	trial, err = try(good)
	must.NoError(t, err)
	if _, fingerprint := configure.Current(n.o.Root); fingerprint != trial.Fingerprint {
		t.Error("the new certificate would restart the server")
	}
	must.NoError(t, trial.Accept())
	n.reboot()
	if n.presented() != string(good[clientsCert]) {
		t.Error("a boot has lost the new certificate")
	}
}

// orderingNode gets its certificate for clients from an authority, whose API has a certificate that only the block's ca trusts.
func orderingNode(t *testing.T, a authority, secrets credential.Values) *companyNode {
	n := newCompanyNode(t, `acme {
    directory   = "`+a.URL+`/v1/pki/acme/directory"
    account_key = "credential:strongroom.listener.key"
    eab_key_id  = "credential:strongroom.eab.id"
    eab_key     = "credential:strongroom.eab.key"
  }`)
	replace("firewall {", "firewall {\n  acme_servers = [\"192.0.2.7\"]")(&n.o)
	n.provide(secrets)
	put(t, n.o.Credentials, "strongroom.listener.ca", string(a.ca)+string(a.Server.CA))
	n.o.RootCAs = x509.NewCertPool()
	account := filepath.Join(t.TempDir(), "acme.json")
	n.o.Issue = func(ctx context.Context, issuer node.Issuer, reader reference.Reader, names []string) ([]byte, reference.Secret, error) {
		return issue.Client{Now: time.Now, Account: account}.Certificate(ctx, issuer, reader, names)
	}
	return n
}

// The name has three addresses. The first two refuse connections, as nodes do that are not ordering.
func TestNodesShareANameAndOneBindingByACME(t *testing.T) {
	servertest.Binary(t, servertest.Vault)
	if !nstest.Inside(t) {
		return
	}
	a := acmeAuthority(t, "10.0.2.13 "+clientsName, "10.0.2.14 "+clientsName, "10.0.2.15 "+clientsName)
	ip(t, "address", "add", "10.0.2.13/32", "dev", "lo")
	ip(t, "address", "add", "10.0.2.14/32", "dev", "lo")
	must.NoError(t, exec.Command("nft", "table ip others { chain in { type filter hook input priority 0; "+
		"ip daddr { 10.0.2.13, 10.0.2.14 } tcp dport 80 reject with tcp reset; }; }").Run())
	a.configure(t, map[string]any{"eab_policy": "always-required"})
	var binding struct{ Data struct{ ID, Key string } }
	a.Call(t, http.MethodPost, "pki/acme/new-eab", nil, &binding)
	secrets := credential.Values{clientsKey: certtest.KeyPEM(t, certtest.NewKey(t)),
		"strongroom.eab.id": []byte(binding.Data.ID), "strongroom.eab.key": []byte(binding.Data.Key)}

	var n *companyNode
	for range 2 {
		n = orderingNode(t, a, secrets)
		n.configure()
		if e := n.listed(); !e.Renews || e.Subject != "CN="+clientsName {
			_, err := n.renew()
			t.Fatalf("the listener has %+v: %v", e, err)
		}
	}
	first := n.presented()
	must.Get(n.renew())
	if n.presented() != first {
		t.Error("a certificate was renewed before it was due")
	}
	n.o.Now = func() time.Time { return time.Now().Add(17 * time.Hour) }
	must.Get(n.renew())
	renewed := n.presented()
	if renewed == first || n.reloads != 1 {
		t.Errorf("after two thirds of its life, the certificate is the same, or the server was reloaded %d times", n.reloads)
	}

	a.configure(t, map[string]any{"enabled": false})
	n.reboot()
	if n.presented() != renewed {
		t.Error("a boot without the authority has lost the certificate")
	}

	untrusting := orderingNode(t, a, secrets)
	put(t, untrusting.o.Credentials, "strongroom.listener.ca", string(a.ca))
	untrusting.configure()
	if _, err := untrusting.renew(); !strings.Contains(hints.Render(err), "add the CA of its certificate to client_listener.ca") {
		t.Errorf("got %v, want a hint that keeps the company's CA out of tls.ca", err)
	}
}
