package configure_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/issue"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// ordering is a node.hcl whose authority connects to the node by its address and by its name.
const ordering = `
cluster { name = "test" }
api_addr     = "https://{{ GetPrivateIP }}:8200"
cluster_addr = "https://{{ GetPrivateIP }}:8201"
tls {
  issuer "acme" {
    directory = "ADDRESS/v1/pki/acme/directory"
    names     = ["vault-1.example.net"]
    contact   = ["pki@example.net"]
  }
}
firewall {
  egress       = ["192.0.2.7"]
  acme_servers = ["192.0.2.7"]
}
`

// acmeAuthority is a Vault whose PKI secrets engine speaks ACME, as docs/standalone/cluster.md#certificates-from-a-pki-engine sets it up. hosts are
// further lines of /etc/hosts.
func acmeAuthority(t *testing.T, hosts ...string) authority {
	t.Helper()
	ip(t, "address", "add", "10.0.2.15/32", "dev", "lo")
	nstest.ReplaceFile(t, "/etc/hosts", "10.0.2.15 vault-1.example.net\n"+strings.Join(hosts, "\n")) // Vault 2 validates no name that leads to loopback
	a := startAuthority(t)
	a.allowHeaders(t, "Replay-Nonce", "Location", "Link")
	a.Call(t, http.MethodPost, "pki/config/cluster", map[string]any{"path": a.URL + "/v1/pki"}, nil)
	a.role(t, "nodes", map[string]any{"allowed_domains": "example.net", "allow_subdomains": true, "ttl": "24h"})
	a.configure(t, nil)
	return a
}

// configure writes the configuration of ACME as the documentation has it, with other values of some keys.
func (a authority) configure(t *testing.T, other map[string]any) {
	t.Helper()
	config := map[string]any{"enabled": true, "default_directory_policy": "role:nodes", "allow_role_ext_key_usage": true, "eab_policy": "not-required"}
	maps.Copy(config, other)
	a.Call(t, http.MethodPost, "pki/config/acme", config, nil)
}

func (a authority) allowHeaders(t *testing.T, names ...string) {
	t.Helper()
	a.Call(t, http.MethodPost, "sys/mounts/pki/tune", map[string]any{"allowed_response_headers": names}, nil)
}

// client is a node that orders its certificate.
func (a authority) client(t *testing.T) configure.Options {
	t.Helper()
	o, _, _ := machine(t, node.Credentials{Config: []byte(strings.Replace(ordering, "ADDRESS", a.URL, 1)), Material: reference.Material{CA: a.ca}})
	o.Resolve = func(text string) (string, error) {
		return strings.ReplaceAll(text, "{{ GetPrivateIP }}", "10.0.2.15"), nil
	}
	o.RootCAs = certificates.Pool(a.Server.CA)
	account := filepath.Join(t.TempDir(), "acme.json")
	o.Issue = func(ctx context.Context, issuer node.Issuer, reader reference.Reader, names []string) ([]byte, reference.Secret, error) {
		return issue.Client{Now: o.Now, Account: account}.Certificate(ctx, issuer, reader, names)
	}
	return o
}

// The authority connects to port 80, which is open during the order only. A binding is good for one account, which the renewal uses again.
func TestACMECertificate(t *testing.T) {
	servertest.Binary(t, servertest.Vault)
	if !nstest.Inside(t) {
		return
	}
	a := acmeAuthority(t)
	a.configure(t, map[string]any{"eab_policy": "always-required"})
	var binding struct {
		Data struct{ ID, Key string }
	}
	a.Call(t, http.MethodPost, "pki/acme/new-eab", nil, &binding)

	r := &renewing{t: t, o: a.client(t)}
	replace("contact ", "eab_key_id = \"credential:strongroom.eab.id\"\neab_key = \"credential:strongroom.eab.key\"\ncontact ")(&r.o)
	put(t, r.o.Credentials, "strongroom.eab.id", binding.Data.ID)
	put(t, r.o.Credentials, "strongroom.eab.key", binding.Data.Key+"\n")
	r.configure()
	pair := func() tls.Certificate {
		pair, err := tls.X509KeyPair([]byte(read(t, r.o.Root, "run/vault/tls/tls.crt")), []byte(read(t, r.o.Root, "run/vault/tls/tls.key")))
		if err != nil {
			t.Fatal(err)
		}
		return pair
	}
	first := pair()
	for _, name := range []string{"10.0.2.15", "vault-1.example.net"} {
		if _, err := first.Leaf.Verify(x509.VerifyOptions{DNSName: name, Roots: certificates.Pool(a.ca), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}); err != nil {
			t.Error(err)
		}
	}
	if conn, err := net.Dial("tcp", "10.0.2.15:80"); err == nil {
		conn.Close()
		t.Error("port 80 is open after the order")
	}

	r.o.Now = func() time.Time { return first.Leaf.NotBefore.Add(17 * time.Hour) }
	if done, err := r.renew(); err != nil || !done.TLS || pair().PrivateKey.(*ecdsa.PrivateKey).Equal(first.PrivateKey) {
		t.Errorf("after two thirds of its life: %+v, %v", done, err)
	}
}

// An error names the authority, the reason and the fix.
func TestACMERefuses(t *testing.T) {
	servertest.Binary(t, servertest.Vault)
	if !nstest.Inside(t) {
		return
	}
	a := acmeAuthority(t)
	t.Run("no headers", func(t *testing.T) {
		a.allowHeaders(t, "Link")
		defer a.allowHeaders(t, "Replay-Nonce", "Location", "Link")
		if _, err := configure.Run(t.Context(), a.client(t)); err == nil || !strings.Contains(hints.Render(err), "hint: on Vault and OpenBao, allow the response headers of ACME") {
			t.Error(err)
		}
	})
	for name, c := range map[string]struct {
		config map[string]any // differences from a good one
		change func(*configure.Options)
		want   []string
	}{
		"name":          {change: replace(`"vault-1.example.net"`, `"other.example"`), want: []string{"cannot get a certificate for 10.0.2.15, other.example from " + a.URL + "/v1/pki/acme/directory: ", "other.example", "hint: allow the name in the authority's policy"}},
		"addresses":     {change: replace(`["vault-1.example.net"]`, `[]`), want: []string{"common name 10.0.2.15 not allowed", "hint: if the certificate names addresses only, set require_cn = false"}},
		"no binding":    {config: map[string]any{"eab_policy": "always-required"}, want: []string{"externalAccountBinding", "hint: set eab_key_id and eab_key"}},
		"no ACME":       {config: map[string]any{"enabled": false}, want: []string{"hint: correct directory"}},
		"no directory":  {change: replace("/acme/directory", "/acme"), want: []string{"HTTP status 403 Forbidden", "hint: correct directory"}},
		"another page":  {change: replace("/pki/acme/directory", "/sys/health"), want: []string{"hint: correct directory"}},
		"untrusted":     {change: func(o *configure.Options) { o.RootCAs = x509.NewCertPool() }, want: []string{"untrusted server certificate", "hint: add the CA of its certificate to tls.ca"}},
		"no validation": {config: map[string]any{"default_directory_policy": "sign-verbatim"}, change: replace(`"vault-1.example.net"`, `"192.0.2.1"`), want: []string{"the authority cannot validate 192.0.2.1: ", "hint: 192.0.2.1 has to lead to this node, and the authority has to reach its port 80"}},
	} {
		t.Run(name, func(t *testing.T) {
			a.configure(t, c.config)
			o := a.client(t)
			if c.change != nil {
				c.change(&o)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
			defer cancel()
			_, err := configure.Run(ctx, o)
			if err == nil {
				t.Fatal("configured")
			}
			for _, want := range c.want {
				if !strings.Contains(hints.Render(err), want) {
					t.Errorf("no %q in: %v", want, err)
				}
			}
			if _, err := os.Stat(o.Root + "/run/vault/vault.hcl"); err == nil {
				t.Error("the server can start")
			}
		})
	}
}
