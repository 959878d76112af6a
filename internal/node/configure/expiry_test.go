package configure_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func (r *renewing) dates() map[string]expiry.Entry {
	entries := map[string]expiry.Entry{}
	for _, e := range expiry.Evaluate(must.Get(expiry.Read(r.o.Root+expiry.ConfigurePath)), time.Now()) {
		entries[e.Name] = e
	}
	return entries
}

func (r *renewing) requireStates(want map[string]expiry.State) {
	r.t.Helper()
	got := r.dates()
	for name, state := range want {
		if got[name].State != state || got[name].Remedy == "" {
			r.t.Errorf("%s: want %s, got %+v", name, state, got[name])
		}
	}
	for name, e := range got {
		if want[name] == "" {
			r.t.Errorf("unexpected: %+v", e)
		}
	}
}

func (r *renewing) requireNoFault() {
	r.t.Helper()
	for _, e := range r.dates() {
		if e.State == expiry.Unknown && !e.Expected {
			r.t.Errorf("a healthy node reports %s: %s", e.Name, e.Unknown)
		}
	}
}

// newConnected returns a node whose firewall allows other servers.
func newConnected(t *testing.T, blocks string) *renewing {
	rules := "firewall {\ncluster_peers = [\"192.0.2.0/24\"]\negress = [\"192.0.2.8\"]"
	if strings.Contains(blocks, "acme") {
		rules += "\nacme_servers = [\"192.0.2.8\"]"
	}
	if strings.Contains(blocks, "logs {") {
		rules += "\nlog_receivers = [\"192.0.2.8\"]"
	}
	r := &renewing{t: t, ca: certtest.NewCA(t, certtest.Today())}
	r.o, _, _ = machine(t, nodetest.Credentials(r.ca, strings.Replace(config, "firewall {", rules, 1)+blocks, "node.example"))
	return r
}

func lastMonth() certtest.Validity {
	return certtest.Validity{From: time.Now().Add(-30 * expiry.Day), Until: time.Now().Add(-time.Hour)}
}

func TestExpiryListsWhatIsInUseAndAsksOnlyAfterTheBoot(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	nstest.ReplaceFile(t, "/etc/hosts", "127.0.0.1 example.com\n") // the name in httptest's certificate
	var asked atomic.Int32
	other := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		switch r.URL.Path + " " + r.Header.Get("X-Vault-Token") + " " + r.Header.Get("X-Consul-Token") {
		case "/v1/auth/token/lookup-self s3cret ":
			fmt.Fprint(w, `{"data":{"creation_time":1,"expire_time":null}}`)
		case "/v1/acl/token/self  s3cret":
			fmt.Fprint(w, `{"CreateTime":"2020-01-01T00:00:00Z","ExpirationTime":"2021-01-01T00:00:00Z"}`)
		}
	}))
	defer other.Close()
	r := newConnected(t, strings.ReplaceAll(`
seal "transit" {
  address     = "URL"
  key_name    = "unseal"
  token       = "file:/etc/token"
  ca          = "file:/etc/other"
  client_cert = "file:/etc/cert"
  client_key  = "file:/etc/key"
}
seal "azurekeyvault" {
  disabled      = true
  tenant_id     = "t"
  vault_name    = "v"
  key_name      = "k"
  client_secret = "file:/etc/token"
}
server {
  service_registration "consul" {
    address     = "URL"
    token       = "file:/etc/token"
    tls_ca_file = "file:/etc/other"
  }
}
telemetry { client_ca = "file:/etc/scrapers" }
license { key = "file:/etc/token" }
`, "URL", strings.Replace(other.URL, "127.0.0.1", "example.com", 1)))
	r.o.Baked.Parameters = checktest.Compile(t, checktest.Profile()).Profile.Parameters
	cert, key := r.ca.Issue(lastMonth(), "client")
	for name, content := range map[string][]byte{
		"token": []byte("s3cret\n"), "other": certtest.PEM(other.Certificate()), "cert": cert, "key": key,
		"scrapers": certtest.NewCA(t, lastMonth()).PEM,
	} {
		put(t, r.o.Root, "etc/"+name, string(content))
	}
	r.configure()
	const consul = "server.service_registration.consul."
	want := map[string]expiry.State{
		"tls.cert": expiry.OK, "tls.ca": expiry.OK, "seal.ca": expiry.OK, consul + "tls_ca_file": expiry.OK,
		"seal.client_cert": expiry.Expired, "telemetry.client_ca": expiry.Expired,
		"seal.token": expiry.Unknown, consul + "token": expiry.Unknown,
		"license.key": expiry.Unknown, "disabled-seal.client_secret": expiry.Unknown,
	}
	r.requireStates(want)
	r.requireNoFault()
	if asked.Load() > 0 {
		t.Error("the boot has waited for another server")
	}

	// A renewal takes neither an expired certificate nor a new CA of the scrapers.
	r.offer(reference.Material{Cert: cert, Key: reference.NewSecret(key), CA: r.ca.PEM})
	put(t, r.o.Root, "etc/scrapers", string(r.ca.PEM))
	if _, err := r.renew(); err == nil {
		t.Fatal("the expired certificate was accepted")
	}
	configure.RefreshExpiry(t.Context(), r.o)
	want["seal.token"] = expiry.OK
	want[consul+"token"] = expiry.Expired
	r.requireStates(want)

	other.Close()
	configure.RefreshExpiry(t.Context(), r.o)
	r.requireStates(want)
	if strings.Contains(read(t, r.o.Root, expiry.ConfigurePath), "s3cret") {
		t.Error("the list contains a token")
	}

	// The last date says nothing about a token that was written since.
	later := r.o.Now().Add(time.Minute)
	for _, path := range must.Get(filepath.Glob(r.o.Root + "/run/vault/se*/*token*")) {
		must.NoError(t, os.Chtimes(path, later, later))
	}
	configure.RefreshExpiry(t.Context(), r.o)
	want["seal.token"] = expiry.Unknown
	want[consul+"token"] = expiry.Unknown
	r.requireStates(want)
}

func TestExpiryOfTheSnapshotTokenIsForgottenByAReload(t *testing.T) {
	r := newRenewing(t, "")
	r.configure()
	must.NoError(t, expiry.Write(r.o.Root+expiry.SnapshotPath, []expiry.Entry{{Name: expiry.SnapshotTokenName}}))
	r.configure()
	if old, err := expiry.Read(r.o.Root + expiry.SnapshotPath); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %+v, %v", old, err)
	}
}

func TestExpiryOfAFallbackInACloudsStore(t *testing.T) {
	r := newConnected(t, `
tls {
  issuer "acme" { directory = "https://127.0.0.1/directory" }
  fallback {
    cert = "projects/example/secrets/fallback"
    key  = "projects/example/secrets/fallback"
  }
}`)
	r.o.Issue = func(_ context.Context, _ node.Issuer, _ reference.Reader, names []string) ([]byte, reference.Secret, error) {
		cert, key := r.ca.Issue(certtest.Today(), names...)
		return cert, reference.NewSecret(key), nil
	}
	var outage error
	r.o.Secret = func(context.Context, string) ([]byte, error) {
		cert, key := r.ca.Issue(lastMonth(), "node.example")
		return append(key, cert...), outage
	}
	r.configure()
	want := map[string]expiry.State{"tls.cert": expiry.OK, "tls.ca": expiry.OK, "tls.fallback.cert": expiry.Unknown}
	r.requireStates(want)
	r.requireNoFault()
	want["tls.fallback.cert"] = expiry.Expired
	for _, outage = range []error{nil, errors.New("the store is away")} {
		configure.RefreshExpiry(t.Context(), r.o)
		r.requireStates(want)
	}
}

func TestExpiryIsRecordedWhenConfigureFails(t *testing.T) {
	r := newRenewing(t, `telemetry { client_ca = "file:/etc/missing" }`)
	cert, key := r.ca.Issue(lastMonth(), "node.example")
	r.offer(reference.Material{Cert: cert, Key: reference.NewSecret(key), CA: r.ca.PEM})
	if _, err := configure.Run(t.Context(), r.o); err == nil {
		t.Fatal("the node was configured")
	}
	r.requireStates(map[string]expiry.State{"tls.cert": expiry.Expired, "tls.ca": expiry.OK, "telemetry.client_ca": expiry.Unknown})
}

func TestExpiryThatCannotBeRecordedFailsNoBoot(t *testing.T) {
	r := newRenewing(t, "")
	must.NoError(t, os.MkdirAll(r.o.Root+expiry.ConfigurePath+"/obstacle", 0o755))
	r.configure()
}

func TestExpiryOfAFallback(t *testing.T) {
	r := newConnected(t, `
tls {
  issuer "acme" { directory = "https://127.0.0.1/directory" }
  fallback {
    cert = "file:/etc/both"
    key  = "file:/etc/both"
  }
}`)
	provide := func(valid certtest.Validity) {
		cert, key := r.ca.Issue(valid, "node.example")
		put(t, r.o.Root, "etc/both", string(key)+string(cert))
	}
	outage := errors.New("the issuer is away")
	r.o.Issue = func(_ context.Context, _ node.Issuer, _ reference.Reader, names []string) ([]byte, reference.Secret, error) {
		cert, key := r.ca.Issue(certtest.Today(), names...)
		return cert, reference.NewSecret(key), outage
	}
	provide(certtest.Today())
	r.configure()
	r.requireStates(map[string]expiry.State{"tls.cert": expiry.OK, "tls.ca": expiry.OK, "tls.fallback.cert": expiry.OK})
	configure.RefreshExpiry(t.Context(), r.o)
	r.requireStates(map[string]expiry.State{"tls.cert": expiry.Warning, "tls.ca": expiry.OK, "tls.fallback.cert": expiry.OK})

	outage = nil
	provide(lastMonth())
	must.Get(r.renew())
	configure.RefreshExpiry(t.Context(), r.o)
	r.requireStates(map[string]expiry.State{"tls.cert": expiry.OK, "tls.ca": expiry.OK, "tls.fallback.cert": expiry.Expired})
}

func TestExpiryNamesTheKeysOfNestedAndRepeatedBlocks(t *testing.T) {
	const recipient = "age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"
	r := newConnected(t, `
join {
  leader {
    address = "https://192.0.2.1:8200"
    ca      = "file:/etc/old"
  }
  leader {
    address = "https://192.0.2.2:8200"
    ca      = "file:/etc/old"
  }
  leader {
    address = "https://192.0.2.3:8200"
    ca      = "credential:strongroom.tls.ca"
  }
}
tls {
  issuer "acme" {
    directory  = "https://127.0.0.1/directory"
    eab_key_id = "file:/etc/secret"
    eab_key    = "file:/etc/secret"
  }
}
logs {
  receiver = "https://192.0.2.8:19532"
  ca       = "file:/etc/old"
}
snapshot {
  recipients = ["`+recipient+`"]
  sink "s3" {
    bucket        = "backups"
    region        = "eu-west-1"
    access_key    = "file:/etc/secret"
    secret_key    = "file:/etc/secret"
    session_token = "file:/etc/secret"
  }
}
bootstrap {
  threshold = 1
  nodes     = ["node.example"]
  share "alice" {
    age = "`+recipient+`"
    sink "vault" {
      address = "https://192.0.2.8:8200"
      path    = "alice"
      token   = "file:/etc/secret"
      ca      = "file:/etc/old"
    }
  }
  login "admins" {
    policy = "admin"
    names  = ["*.admins.example"]
    ca     = "file:/etc/old"
  }
  login "glass" {
    policy = "break-glass"
    names  = ["*.glass.example"]
  }
  provisioner {
    age = "`+recipient+`"
    sink "file" { path = "/var/lib/hostcheck/bootstrap/provisioner" }
  }
}`)
	put(t, r.o.Root, "etc/old", string(certtest.NewCA(t, lastMonth()).PEM))
	outage := errors.New("the issuer is away")
	r.o.Issue = func(context.Context, node.Issuer, reference.Reader, []string) ([]byte, reference.Secret, error) {
		return nil, reference.Secret{}, outage
	}
	if _, err := configure.Run(t.Context(), r.o); !errors.Is(err, outage) {
		t.Fatal(err)
	}
	r.requireStates(map[string]expiry.State{
		"tls.cert": expiry.Unknown, "tls.ca": expiry.OK, "tls.issuer.acme.eab_key": expiry.Unknown,
		"join.leader.ca": expiry.Expired, "join.leader.ca-2": expiry.OK, "logs.ca": expiry.Expired,
		"snapshot.token": expiry.Unknown, "snapshot.sink.session_token": expiry.Unknown,
	})
}

func TestExpiryListsTheCAOfAStore(t *testing.T) {
	r := newConnected(t, fmt.Sprintf(`snapshot {
		recipients = ["age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"]
		sink "s3" {
			endpoint = "https://192.0.2.8"
			bucket   = "backup"
			ca_pem   = %q
		}
	}`, certtest.NewCA(t, lastMonth()).PEM))
	must.Get(configure.Run(t.Context(), r.o))
	if got := r.dates()["snapshot.sink.ca_pem/s3:backup/"]; got.State != expiry.Expired {
		t.Errorf("got %+v", got)
	}
}
