package vaultclient

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"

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
