package vaultclient

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/httpclient"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyHarmlessRequestsAreRepeated(t *testing.T) {
	const lost = 0
	for name, c := range map[string]struct {
		method string
		status int
		reason string
		want   int32
	}{
		"a read without a response":       {"GET", lost, "", 2},
		"a write without a response":      {"PUT", lost, "", 1},
		"a write that a proxy gave up":    {"PUT", 503, "upstream reset", 1},
		"a write that failed halfway":     {"PUT", 500, "leadership lost", 1},
		"a write to a sealed server":      {"PUT", 503, "Vault is sealed", 2},
		"a read that is denied":           {"GET", 403, "permission denied", 1},
		"a write that is only redirected": {"PUT", 308, "", 1},
	} {
		t.Run(name, func(t *testing.T) {
			var requests atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				switch {
				case requests.Add(1) > 1:
					fmt.Fprint(w, "{}")
				case c.status == lost:
					panic(http.ErrAbortHandler)
				default:
					http.Error(w, fmt.Sprintf(`{"errors": [%q]}`, c.reason), c.status)
				}
			}))
			defer server.Close()
			err := clusterAt(t, server.URL).API(t.Context(), c.method, "secret/a", nil, nil)
			if requests.Load() != c.want || (err == nil) != (c.want > 1) {
				t.Errorf("%v after %d requests, want %d", err, requests.Load(), c.want)
			}
		})
	}
}

func TestWriteOutlastsTheRedirectsOfAStandby(t *testing.T) {
	var requests atomic.Int32
	standby := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) <= 2 {
			w.Header().Set("Location", httpclient.RetryLocation)
			w.WriteHeader(http.StatusTemporaryRedirect)
		}
	}))
	defer standby.Close()
	if err := clusterAt(t, standby.URL).API(t.Context(), "PUT", "secret/a", nil, nil); err != nil || requests.Load() != 3 {
		t.Errorf("%v after %d requests, want 3", err, requests.Load())
	}
}

func clusterAt(t *testing.T, address string) *Cluster {
	t.Helper()
	t.Setenv("VAULT_ADDR", address)
	t.Setenv("VAULT_TOKEN", "token")
	c, err := must.Get(ReadEnvironment(Needs{})).Cluster()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestTokenFollowsARedirectOnlyToAVerifiedServer(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	t.Setenv("VAULT_CACERT_BYTES", string(ca.PEM))
	t.Setenv("VAULT_TLS_SERVER_NAME", "vault.example.net")
	serve := func(issuer *certtest.CA, name string, handler http.Handler) string {
		s := httptest.NewUnstartedServer(handler)
		t.Cleanup(s.Close)
		if issuer == nil {
			s.Start()
			return s.URL
		}
		pair, err := tls.X509KeyPair(issuer.Issue(certtest.Today(), name))
		if err != nil {
			t.Fatal(err)
		}
		s.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
		s.Config.ErrorLog = log.New(io.Discard, "", 0)
		s.StartTLS()
		return s.URL
	}
	for _, c := range []struct {
		issuer *certtest.CA
		name   string
		want   bool
	}{
		{ca, "vault.example.net", true},
		{ca, "127.0.0.1", true},
		{ca, "other.example.net", false},
		{certtest.NewCA(t, certtest.Today()), "vault.example.net", false},
		{nil, "plain HTTP", false},
	} {
		var gotToken atomic.Bool
		active := serve(c.issuer, c.name, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			gotToken.Store(r.Header.Get("X-Vault-Token") != "")
		}))
		standby := serve(ca, "vault.example.net", http.RedirectHandler(active, http.StatusTemporaryRedirect))
		err := clusterAt(t, standby).API(t.Context(), http.MethodPut, "secret/a", nil, nil)
		if gotToken.Load() != c.want || (err == nil) != c.want {
			t.Errorf("%s: got the token: %t, error: %v", c.name, gotToken.Load(), err)
		}
	}
}

func TestAddressMayBeAUnixSocket(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go http.Serve(listener, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	if err := clusterAt(t, "unix://"+socket).API(t.Context(), http.MethodPut, "secret/a", nil, nil); err != nil {
		t.Error(err)
	}
}

// outlivesItsLoadBalancer needs the environment to name a real server.
func outlivesItsLoadBalancer(t *testing.T) {
	direct, err := ReadEnvironment(Needs{})
	must.NoError(t, err)
	member, err := url.Parse(direct.Address)
	must.NoError(t, err)
	port, err := strconv.Atoi(member.Port())
	must.NoError(t, err)
	proxy := httputil.NewSingleHostReverseProxy(member)
	proxy.Transport = direct.Transport
	balancer := httptest.NewServer(proxy)
	defer balancer.Close()
	t.Setenv("VAULT_ADDR", " "+balancer.URL+"/ui/vault/dashboard?a=b")
	t.Setenv("VAULT_TOKEN", direct.Token+"\n")
	connection, err := ReadEnvironment(Needs{})
	must.NoError(t, err)
	server, _, err := connection.Open()
	must.NoError(t, err)
	c := NewClient(server, Options{Timeout: time.Minute, MemberPort: port})
	must.NoError(t, c.Read(t.Context(), configurationPath, nil))
	must.NoError(t, c.Write(t.Context(), "cubbyhole/a", map[string]string{"value": "kept"}, nil))
	balancer.Close()
	var secret struct{ Data struct{ Value string } }
	must.NoError(t, c.Read(t.Context(), "cubbyhole/a", &secret))
	status, err := c.SealStatus(t.Context(), member.Hostname())
	must.NoError(t, err)
	if secret.Data.Value != "kept" || status.Type != "shamir" {
		t.Errorf("the member returns %+v and %+v", secret, status)
	}
}
