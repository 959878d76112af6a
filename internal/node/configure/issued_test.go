package configure_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"maps"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/issue"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// issuing is a node.hcl that all nodes of a group share.
const issuing = `
cluster { name = "test" }
api_addr     = "https://{{ GetPrivateIP }}:8200"
cluster_addr = "https://{{ GetPrivateIP }}:8201"
tls {
  issuer "vault" {
    address = "https://pki.example:8200"
    role    = "ROLE"
    ttl     = "24h"
    names   = ["vault.example"]
    auth "METHOD" { role = "strongroom-node" }
  }
}
firewall { egress = ["192.0.2.7"] }
`

// authority is a server that issues certificates to nodes. The test's build of Vault lacks the auth methods of the clouds. Its method jwt accepts the
// same login, and verifies the token as they do.
type authority struct {
	*servertest.Server
	ca     []byte // of the certificates that it issues
	signer ed25519.PrivateKey
}

func startAuthority(t *testing.T) authority {
	t.Helper()
	binary := servertest.Binary(t, servertest.Vault)
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		t.Fatal(err)
	}
	a := authority{Server: servertest.Dev(t, binary, servertest.DevOptions{TLSDirectory: t.TempDir()}), signer: private}
	write := func(path string, body map[string]any) { a.Call(t, http.MethodPost, path, body, nil) }
	write("sys/policies/acl/node", map[string]any{"policy": `path "pki/sign/*" { capabilities = ["update"] }`})
	for _, method := range []string{"gcp", "azure"} {
		write("sys/auth/"+method, map[string]any{"type": "jwt"})
		write("auth/"+method+"/config", map[string]any{"jwt_validation_pubkeys": string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))})
		audience := map[string]string{"gcp": a.URL + "/vault/strongroom-node", "azure": "https://management.azure.com/"}[method]
		write("auth/"+method+"/role/strongroom-node", map[string]any{"role_type": "jwt", "user_claim": "sub", "bound_audiences": audience, "token_policies": "node"})
	}
	write("sys/mounts/pki", map[string]any{"type": "pki"})
	var root struct {
		Data struct{ Certificate string }
	}
	a.Call(t, http.MethodPost, "pki/root/generate/internal", map[string]any{"common_name": "nodes", "ttl": "240h"}, &root)
	a.ca = []byte(root.Data.Certificate)
	a.role(t, "strongroom-node", nil)
	return a
}

// role writes a role as docs/standalone/cluster.md#certificates-from-a-pki-engine has it, with other values of some keys.
func (a authority) role(t *testing.T, name string, other map[string]any) {
	t.Helper()
	role := map[string]any{"allowed_domains": "vault.example", "allow_bare_domains": true, "key_type": "ec"}
	maps.Copy(role, other)
	a.Call(t, http.MethodPost, "pki/roles/"+name, role, nil)
}

// token is a JWT that expires in a minute.
func (a authority) token(audience string) string {
	part := func(v any) string {
		b, _ := json.Marshal(v)
		return base64.RawURLEncoding.EncodeToString(b)
	}
	text := part(map[string]string{"alg": "EdDSA"}) + "." + part(map[string]any{"aud": audience, "sub": "node", "iat": time.Now().Unix(), "exp": time.Now().Add(time.Minute).Unix()})
	return text + "." + base64.RawURLEncoding.EncodeToString(ed25519.Sign(a.signer, []byte(text)))
}

// metadata is the metadata service of an instance whose tokens the server accepts.
func (a authority) metadata(platform, path string) (int, string) {
	_, text, _ := strings.Cut(path, "?")
	query, _ := url.ParseQuery(text)
	switch {
	case platform == "gcp":
		return http.StatusOK, a.token(query.Get("audience"))
	case query.Has("resource"):
		return http.StatusOK, `{"access_token":"` + a.token(query.Get("resource")) + `","expires_on":"1893456000"}`
	case platform == "azure":
		return http.StatusOK, `{"subscriptionId":"s","resourceGroupName":"g","name":"vault_0","vmScaleSetName":"vault","resourceId":"r"}`
	case strings.HasSuffix(path, "/security-credentials/"):
		return http.StatusOK, "vault"
	}
	return http.StatusOK, `{"Code":"Success","AccessKeyId":"id","SecretAccessKey":"secret","Expiration":"2100-01-01T00:00:00Z"}`
}

// machine is a node that trusts the server, whose name leads to it.
func (a authority) machine(t *testing.T, method, role string) configure.Options {
	t.Helper()
	hcl := strings.NewReplacer("METHOD", method, "ROLE", role).Replace(issuing)
	o, _, _ := machine(t, node.Credentials{Config: []byte(hcl), Material: reference.Material{CA: a.ca}})
	o.Resolve = func(text string) (string, error) {
		return strings.ReplaceAll(text, "{{ GetPrivateIP }}", "10.0.2.15"), nil
	}
	o.RootCAs = certificates.Pool(a.Server.CA)
	o.Issue = func(ctx context.Context, issuer node.Issuer, reader reference.Reader, names []string) ([]byte, reference.Secret, error) {
		issuer.Vault.Address = a.URL
		return issue.Client{Metadata: cloudtest.MetadataFunc(a.metadata), Now: o.Now}.Certificate(ctx, issuer, reader, names)
	}
	return o
}

// Each boot has a certificate of its own. It is replaced after two thirds of its life, by one with another key.
func TestIssuedCertificate(t *testing.T) {
	a := startAuthority(t)
	for _, method := range []string{"gcp", "azure"} {
		t.Run(method, func(t *testing.T) {
			r := &renewing{t: t, o: a.machine(t, method, "strongroom-node")}
			replace("firewall {", "license { key = \"file:/etc/license\" }\nfirewall {")(&r.o)
			put(t, r.o.Root, "etc/license", "old")
			r.configure()
			pair := func() tls.Certificate {
				pair, err := tls.X509KeyPair([]byte(read(t, r.o.Root, "run/vault/tls/tls.crt")), []byte(read(t, r.o.Root, "run/vault/tls/tls.key")))
				if err != nil {
					t.Fatal(err)
				}
				return pair
			}
			first := pair()
			for _, name := range []string{"10.0.2.15", "vault.example"} {
				if _, err := first.Leaf.Verify(x509.VerifyOptions{DNSName: name, Roots: certificates.Pool(a.ca), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}); err != nil {
					t.Error(err)
				}
			}
			if life := time.Until(first.Leaf.NotAfter); life > 24*time.Hour || life < 23*time.Hour {
				t.Errorf("it expires in %s", life)
			}

			at := func(age time.Duration) { r.o.Now = func() time.Time { return first.Leaf.NotBefore.Add(age) } }
			at(15 * time.Hour)
			if done, err := r.renew(); err != nil || done.TLS || !done.NotAfter.Equal(first.Leaf.NotAfter) {
				t.Errorf("before two thirds: %+v, %v", done, err)
			}
			at(17 * time.Hour)
			a.role(t, "strongroom-node", map[string]any{"allow_ip_sans": false})
			put(t, r.o.Root, "etc/license", "new")
			if done, err := r.renew(); err == nil || done.TLS || !strings.Contains(err.Error(), "the old one stays in use until "+first.Leaf.NotAfter.Format(time.RFC3339)) || !pair().Leaf.Equal(first.Leaf) {
				t.Errorf("the issuer refuses: %+v, %v", done, err)
			}
			if got := read(t, r.o.Root, "run/vault/license"); got != "new" {
				t.Errorf("the issuer refuses: the licence is the %s one", got)
			}
			r.reloads = 0
			a.role(t, "strongroom-node", nil)
			if done, err := r.renew(); err != nil || !done.TLS || r.reloads != 1 {
				t.Errorf("after two thirds: %+v, %v", done, err)
			}
			second := pair()
			if second.PrivateKey.(*ecdsa.PrivateKey).Equal(first.PrivateKey) || second.Leaf.Equal(first.Leaf) {
				t.Error("key or certificate has not changed")
			}

			put(t, r.o.Root, "run/hostcheck/node.hcl", strings.Replace(read(t, r.o.Root, "run/hostcheck/node.hcl"), `["vault.example"]`, `["vault.example", "10.0.2.2"]`, 1))
			r.o.Now = time.Now
			if done, err := r.renew(); err != nil || !done.TLS || pair().Leaf.VerifyHostname("10.0.2.2") != nil {
				t.Errorf("one more name: %+v, %v", done, err)
			}
			second = pair()

			if err := os.RemoveAll(r.o.Root + "/run/hostcheck"); err != nil {
				t.Fatal(err)
			}
			r.configure()
			if pair().PrivateKey.(*ecdsa.PrivateKey).Equal(second.PrivateKey) {
				t.Error("the next boot has the same key")
			}
		})
	}
}

// An error names the server, its path and the fix.
func TestIssuerRefuses(t *testing.T) {
	a := startAuthority(t)
	other := certtest.NewCA(t, certtest.Today())
	for name, c := range map[string]struct {
		role   map[string]any // differences from a good one
		change func(*configure.Options)
		want   []string
	}{
		"address":            {role: map[string]any{"allow_ip_sans": false}, want: []string{"cannot get a certificate for 10.0.2.15, vault.example from " + a.URL + "/v1/pki/sign/", "hint: set allow_ip_sans"}},
		"name":               {role: map[string]any{"allowed_domains": "other.example"}, want: []string{"common name vault.example not allowed", "hint: allow the name"}},
		"key":                {role: map[string]any{"key_type": "rsa"}, want: []string{"hint: set key_type = ec"}},
		"dropped name":       {role: map[string]any{"use_csr_sans": false}, want: []string{"the certificate is not valid for 10.0.2.15", "hint: set use_csr_sans"}},
		"longer than the CA": {change: replace("24h", "720h"), want: []string{"beyond the expiration of the CA", "hint: renew the CA certificate"}},
		"no role":            {change: replace(`role    = "`, `role    = "no-`), want: []string{"unknown role", "hint: write the role"}},
		"no name":            {change: replace(`["vault.example"]`, `[]`), want: []string{"common_name field is required", "hint: set require_cn = false"}},
		"no mount":           {change: replace("ttl ", "mount = \"other\"\nttl "), want: []string{"/v1/other/sign/", "permission denied", "hint: the policy"}},
		"login":              {change: replace(`auth "gcp" { role = "strongroom-node"`, `auth "gcp" { role = "other"`), want: []string{"cannot log in to " + a.URL + " at auth/gcp as other", "hint: the role has to exist"}},
		"auth method":        {change: replace(`auth "gcp"`, `auth "aws"`), want: []string{"at auth/aws as strongroom-node", "hint: enable the auth method there"}},
		"another CA":         {change: func(o *configure.Options) { put(t, o.Credentials, node.CredentialCA, string(other.PEM)) }, want: []string{"does not chain up to a CA in credential strongroom.tls.ca", "hint: "}},
		"untrusted":          {change: func(o *configure.Options) { o.RootCAs = x509.NewCertPool() }, want: []string{"cannot log in to " + a.URL, "untrusted server certificate", "hint: add the CA of its certificate to tls.ca"}},
	} {
		t.Run(name, func(t *testing.T) {
			role := strings.ReplaceAll(name, " ", "-")
			a.role(t, role, c.role)
			o := a.machine(t, "gcp", role)
			if c.change != nil {
				c.change(&o)
			}
			_, err := configure.Run(t.Context(), o)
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

// replace edits node.hcl.
func replace(old, with string) func(*configure.Options) {
	return func(o *configure.Options) {
		path := o.Credentials + "/" + node.CredentialConfig
		b, err := os.ReadFile(path)
		if err == nil {
			err = os.WriteFile(path, []byte(strings.Replace(string(b), old, with, 1)), 0o600)
		}
		if err != nil {
			panic(err)
		}
	}
}
