package configure_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// renewing is a configured node whose references can change.
type renewing struct {
	t        *testing.T
	o        configure.Options
	ca       *certtest.CA
	reloads  int
	failing  error // of a reload
	reloaded func()
}

func newRenewing(t *testing.T, seal string) *renewing {
	r := &renewing{t: t, ca: certtest.NewCA(t, certtest.Today())}
	r.o, _, _ = machine(t, nodetest.Credentials(r.ca, config+seal, "node.example", "127.0.0.1"))
	return r
}

func (r *renewing) configure() {
	r.t.Helper()
	if _, err := configure.Run(r.t.Context(), r.o); err != nil {
		r.t.Fatal(err)
	}
}

func (r *renewing) renew() (configure.Renewal, error) {
	return configure.Renew(r.t.Context(), r.o, func(context.Context) error {
		r.reloads++
		if r.reloaded != nil {
			r.reloaded()
		}
		return r.failing
	})
}

// offer changes the values of the references.
func (r *renewing) offer(m reference.Material) {
	for name, content := range map[string][]byte{node.CredentialCert: m.Cert, node.CredentialKey: m.Key.Reveal(), node.CredentialCA: m.CA} {
		path := filepath.Join(r.o.Credentials, name)
		os.Remove(path)
		put(r.t, r.o.Credentials, name, string(content))
	}
}

// shown returns the certificates of server and agent.
func (r *renewing) shown() (server, agent string) {
	return read(r.t, r.o.Root, "run/vault/tls/tls.crt"), read(r.t, r.o.Root, node.AgentTLS+"/tls.crt")
}

func TestRenew(t *testing.T) {
	r := newRenewing(t, "")
	if _, err := r.renew(); err == nil || !strings.Contains(err.Error(), "this node is not configured") {
		t.Errorf("a node that was not configured: %v", err)
	}
	r.configure()
	before, _ := r.shown()
	if done, err := r.renew(); err != nil || done.TLS || done.NotAfter.IsZero() || r.reloads != 0 {
		t.Errorf("nothing is new: %+v, %v, %d reloads", done, err, r.reloads)
	}

	// The next run repeats a failed reload.
	fresh := nodetest.Credentials(r.ca, "", "node.example").Material
	r.offer(fresh)
	r.failing = errors.New("boom")
	if done, err := r.renew(); err == nil || done.TLS || !strings.Contains(err.Error(), "cannot reload Vault with the new TLS material: boom") {
		t.Errorf("a reload failed: %+v, %v", done, err)
	}
	r.failing = nil
	if done, err := r.renew(); err != nil || !done.TLS || r.reloads != 2 {
		t.Errorf("the next run: %+v, %v, %d reloads", done, err, r.reloads)
	}
	server, agent := r.shown()
	if server != string(fresh.Cert) || agent != string(fresh.Cert) || server == before {
		t.Error("the new certificate is not where it should be")
	}
	if entries, _ := filepath.Glob(filepath.Join(r.o.Root, "run/*/.*")); len(entries) > 0 {
		t.Errorf("left behind: %v", entries)
	}
	info, err := os.Stat(filepath.Join(r.o.Root, "run/vault/tls/tls.key"))
	if err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("the key: %v, %v", info, err)
	}

	// The agent's identity gets a new CA too.
	other := certtest.NewCA(t, certtest.Today())
	r.offer(nodetest.Credentials(other, "", "node.example").Material)
	if done, err := r.renew(); err != nil || !done.TLS || !strings.Contains(read(t, r.o.Root, node.IdentityPath), strings.ReplaceAll(string(other.PEM[30:60]), "\n", `\n`)) {
		t.Errorf("another CA: %+v, %v", done, err)
	}
}

// Invalid material is rejected, and the old stays in use.
func TestRenewRefuses(t *testing.T) {
	year := 365 * 24 * time.Hour
	for name, c := range map[string]struct {
		offer func(r *renewing) reference.Material
		want  string
	}{
		"another host": {func(r *renewing) reference.Material { return nodetest.Credentials(r.ca, "", "other.example").Material }, "not valid for node.example"},
		"certificate of another CA": {func(r *renewing) reference.Material {
			m := nodetest.Credentials(certtest.NewCA(t, certtest.Today()), "", "node.example").Material
			m.CA = r.ca.PEM
			return m
		}, "does not chain up to"},
		"key of another": {func(r *renewing) reference.Material {
			m := nodetest.Credentials(r.ca, "", "node.example").Material
			m.Key = nodetest.Credentials(r.ca, "", "node.example").Key
			return m
		}, "does not match"},
		"expired": {func(r *renewing) reference.Material {
			cert, key := r.ca.Issue(certtest.Validity{From: time.Now().Add(-2 * time.Hour), Until: time.Now().Add(-time.Hour)}, "node.example")
			return reference.Material{Cert: cert, Key: reference.NewSecret(key), CA: r.ca.PEM}
		}, "expired at"},
		"of next year": {func(r *renewing) reference.Material {
			future := certtest.NewCA(t, certtest.Validity{From: time.Now().Add(year), Until: time.Now().Add(2 * year)})
			cert, key := future.Issue(certtest.Validity{From: time.Now().Add(year), Until: time.Now().Add(2 * year)}, "node.example")
			return reference.Material{Cert: cert, Key: reference.NewSecret(key), CA: future.PEM}
		}, "not valid before"},
		"nothing": {func(*renewing) reference.Material { return reference.Material{} }, "cannot read credential strongroom.tls.crt: empty value"},
		"damaged": {func(r *renewing) reference.Material {
			m := nodetest.Credentials(r.ca, "", "node.example").Material
			m.Cert = []byte("x")
			return m
		}, "no PEM certificate found"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRenewing(t, "")
			r.configure()
			before, _ := r.shown()
			r.offer(c.offer(r))
			if done, err := r.renew(); err == nil || done.TLS || !strings.Contains(hints.Render(err), c.want) {
				t.Errorf("got %+v, %v; want an error with %q", done, err, c.want)
			}
			if server, agent := r.shown(); server != before || agent != before || r.reloads != 0 {
				t.Error("the old material did not stay")
			}
		})
	}
}

// A new token of the seal is written for the next restart of the server; a seal of another type waits for the next boot.
func TestRenewSeal(t *testing.T) {
	r := newRenewing(t, seals["transit"].block)
	put(t, r.o.Credentials, "strongroom.seal.ca", string(r.ca.PEM))
	cert, key := r.ca.Issue(certtest.Today(), "a")
	put(t, r.o.Credentials, "strongroom.seal.client.crt", string(cert))
	put(t, r.o.Credentials, "strongroom.seal.client.key", string(key))
	put(t, r.o.Credentials, "strongroom.seal.token", "first")
	r.configure()
	put(t, r.o.Credentials, "strongroom.seal.token", "second")
	if done, err := r.renew(); err != nil || !done.Seal || done.TLS || r.reloads != 0 {
		t.Errorf("got %+v, %v", done, err)
	}
	if got := read(t, r.o.Root, "run/vault/seal/token"); got != "second" {
		t.Errorf("the token is %q", got)
	}
	put(t, r.o.Root, "run/hostcheck/node.hcl", config)
	if done, err := r.renew(); err != nil || done.Seal || read(t, r.o.Root, "run/vault/seal/token") != "second" {
		t.Errorf("another seal: %+v, %v", done, err)
	}
}

// A real server shows the renewed certificate after SIGHUP, which is how its unit is reloaded, and does not restart.
func TestServerShowsTheRenewedCertificate(t *testing.T) {
	binary := servertest.Binary(t, servertest.Vault)
	r := newRenewing(t, "")
	r.configure()
	if err := os.Mkdir(filepath.Join(r.o.Root, "data"), 0o700); err != nil {
		t.Fatal(err)
	}
	api := porttest.Reserve(t)
	cluster := porttest.Reserve(t)
	put(t, r.o.Root, "server.hcl", strings.NewReplacer(
		vault.Run, filepath.Join(r.o.Root, vault.Run), `"`+vault.Data+`"`, `"`+filepath.Join(r.o.Root, "data")+`"`,
		`"[::]:8200"`, fmt.Sprintf(`"127.0.0.1:%d"`, api), `"[::]:8201"`, fmt.Sprintf(`"127.0.0.1:%d"`, cluster),
	).Replace(read(t, r.o.Root, vault.Config)))
	server := servertest.Run(t, binary, filepath.Join(r.o.Root, "server.hcl"))
	c := servertest.NewClient(fmt.Sprintf("https://127.0.0.1:%d", api), r.ca.PEM)
	c.AwaitHealth(t, http.StatusNotImplemented)
	serial := func() string {
		conn, err := tls.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", api), c.TLS)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
	}
	before := serial()
	r.offer(nodetest.Credentials(r.ca, "", "node.example", "127.0.0.1").Material)
	r.reloaded = func() { r.failing = server.Signal(syscall.SIGHUP) }
	if done, err := r.renew(); err != nil || !done.TLS {
		t.Fatal(done, err)
	}
	eventually.True(t, "the server shows the new certificate", 20*time.Second, func() bool { return serial() != before })
}

// The server reads a new licence when it is reloaded.
func TestRenewLicense(t *testing.T) {
	r := newRenewing(t, "license {\n  key     = \"file:/etc/vault.hclic\"\n  edition = \"standard\"\n  add_ons = \"kmip\"\n}\n")
	put(t, r.o.Root, "etc/vault.hclic", "first\n")
	r.configure()
	current := func() string { return read(t, r.o.Root, "run/vault/license") }
	if got := read(t, r.o.Root, "run/vault/vault.hcl"); current() != "first" ||
		!strings.Contains(got, "license_path                  = \"/run/vault/license\"\n\nlicense_entitlement {\n  edition = \"standard\"\n  add_ons = \"kmip\"\n}\n") {
		t.Errorf("%s, %s", current(), got)
	}
	put(t, r.o.Root, "etc/vault.hclic", "second")
	r.failing = errors.New("boom")
	if _, err := r.renew(); err == nil || !strings.Contains(err.Error(), "with the new licence: boom") || current() != "first" {
		t.Errorf("a reload failed: %v, %s", err, current())
	}
	r.failing = nil
	for range 2 {
		if _, err := r.renew(); err != nil || current() != "second" || r.reloads != 2 {
			t.Errorf("%v, %s, %d reloads", err, current(), r.reloads)
		}
	}
}
