package vaultclient

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/base/proxy/proxytest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// mirror returns the address of a server that responds with its name and the headers that a shell can add.
func mirror(t *testing.T, name string) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		seen := name
		for _, header := range []string{"X-Vault-Token", "X-Vault-Namespace", "X-Gateway", "X-Vault-Wrap-TTL"} {
			if value := r.Header.Get(header); value != "" {
				seen += " " + value
			}
		}
		fmt.Fprintf(w, "%q", seen)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func requireMirrored(t *testing.T, c Connection, want string) {
	t.Helper()
	server, _, err := c.Open()
	must.NoError(t, err)
	var got string
	must.NoError(t, NewClient(server, Options{Timeout: time.Minute}).Read(t.Context(), "kv/a", &got))
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyAConnectionFromTheEnvironmentUsesIt(t *testing.T) {
	t.Setenv("VAULT_ADDR", mirror(t, "other"))
	t.Setenv("VAULT_AGENT_ADDR", mirror(t, "agent"))
	t.Setenv("VAULT_PROXY_ADDR", mirror(t, "proxy"))
	t.Setenv("VAULT_TOKEN", "token")
	t.Setenv("VAULT_NAMESPACE", "team")
	t.Setenv("VAULT_HEADERS", `{"X-Gateway": "password"}`)
	t.Setenv("VAULT_WRAP_TTL", "5m")
	requireMirrored(t, Connection{Address: mirror(t, "own"), Transport: &http.Transport{}}, "own")
	requireMirrored(t, must.Get(ReadEnvironment(Needs{})), "proxy token team password")
}

func TestInvalidVariablesDoNotStopAConnectionThatIgnoresThem(t *testing.T) {
	own := Connection{Address: mirror(t, "own"), Transport: &http.Transport{}}
	for _, name := range []string{"ADDR", "AGENT_ADDR", "CACERT", "CACERT_BYTES", "CAPATH", "CLIENT_CERT", "CLIENT_KEY",
		"CLIENT_TIMEOUT", "HEADERS", "SRV_LOOKUP", "SKIP_VERIFY", "MAX_RETRIES", "RATE_LIMIT", "HTTP_PROXY", "PROXY_ADDR",
		"DISABLE_REDIRECTS"} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("VAULT_"+name, "%gone")
			requireMirrored(t, own, "own")
			if got := os.Getenv("VAULT_" + name); got != "%gone" {
				t.Errorf("afterwards the variable is %q", got)
			}
		})
	}
}

func TestErrorsNameTheProxyOfVaultsVariablesWithoutItsPassword(t *testing.T) {
	through := proxytest.Refusing(t, http.StatusForbidden)
	t.Setenv("VAULT_ADDR", "https://vault.example.net:8200")
	t.Setenv("VAULT_TOKEN", "token")
	t.Setenv("VAULT_PROXY_ADDR", through.String())
	c := must.Get(ReadEnvironment(Needs{}))
	_, refused := must.Get(NewFinder(c.Address, c.Transport)).Find(t.Context(), "")
	t.Setenv("VAULT_PROXY_ADDR", "http://me:"+proxytest.Password+"#@proxy:3128")
	_, invalid := ReadEnvironment(Needs{})
	for want, err := range map[string]error{"the proxy " + through.Host + " refuses": refused, "VAULT_PROXY_ADDR: ": invalid} {
		if got := hints.Render(err); !strings.Contains(got, want) || strings.Contains(got, proxytest.Password) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOnlyAnExemptMemberAndNameExemptTheWholeCluster(t *testing.T) {
	for _, c := range []struct {
		address, name, noProxy string
		want                   bool
	}{
		{"192.0.2.11", "vault.example.net", "192.0.2.11,vault.example.net", true},
		{"192.0.2.11", "vault.example.net", ".example.net", false},
		{"192.0.2.11", "vault.example.net", "192.0.2.11", false},
		// A load balancer or a tunnel says nothing about the route to the members.
		{"192.0.2.11", "", "192.0.2.11", false},
		{"vault.example.net", "", ".example.net", false},
		{"127.0.0.1", "vault.example.net", ".example.net", false},
	} {
		proxytest.SetEnvironment(t, "HTTPS_PROXY=proxy:3128", "NO_PROXY="+c.noProxy)
		transport := &http.Transport{TLSClientConfig: &tls.Config{ServerName: c.name}}
		proxy.UseEnvironment(transport)
		if got := (Connection{Address: "https://" + c.address + ":8200", Transport: transport}).exemptsCluster(); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
