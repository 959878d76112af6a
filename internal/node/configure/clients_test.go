package configure_test

import (
	"crypto/x509"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// A node serves with a certificate for servers only. What needs one for clients is reported.
func TestCertificateForServersOnly(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	serverOnly := nodetest.Credentials(ca, config, "node.example").Material
	cert, key := ca.IssueFor([]x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, certtest.Today(), "node.example")
	serverOnly.Cert, serverOnly.Key = cert, reference.NewSecret(key)

	for block, want := range map[string]string{
		"":               `msg="node.hcl found"`,
		`auth "cert" {}`: `msg="auth \"cert\": the agent cannot log in" error="certificate CN=test node is for servers only`,
	} {
		o, _, log := machine(t, node.Credentials{Config: []byte(config + block), Material: serverOnly})
		if _, err := configure.Run(t.Context(), o); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(log.String(), want) || block == "" && strings.Contains(log.String(), "WARN") {
			t.Errorf("%q: log %s", block, log)
		}
	}

	r := newRenewing(t, `auth "cert" {}`)
	r.configure()
	r.offer(serverOnly)
	if done, err := r.renew(); err != nil || !done.TLS {
		t.Errorf("the certificate that replaces one for clients: %+v, %v", done, err)
	}
}

func TestClientCertificateOfSeal(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	const seal = `seal "transit" {
  address     = "https://transit.example:8200"
  key_name    = "unseal"
  token       = "credential:strongroom.seal.token"
  client_cert = "credential:strongroom.seal.client.crt"
  client_key  = "credential:strongroom.seal.client.key"
}`
	cert, key := ca.IssueFor([]x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, certtest.Today(), "node.example")
	_, other := ca.Issue(certtest.Today(), "node.example")
	for name, c := range map[string]struct {
		key          []byte
		fails, warns string
	}{
		"key of another certificate": {other, "seal: client_cert and client_key: tls: private key does not match", ""},
		"for servers only":           {key, "", "seal: client_cert: its server may refuse this node"},
	} {
		o, _, log := machine(t, nodetest.Credentials(ca, config+seal, "node.example"))
		put(t, o.Credentials, "strongroom.seal.token", "hvs.token")
		put(t, o.Credentials, "strongroom.seal.client.crt", string(cert))
		put(t, o.Credentials, "strongroom.seal.client.key", string(c.key))
		_, err := configure.Run(t.Context(), o)
		if (err == nil) != (c.fails == "") || err != nil && !strings.Contains(hints.Render(err), c.fails) || !strings.Contains(log.String(), c.warns) {
			t.Errorf("%s: %v\n%s", name, err, log)
		}
	}
}
