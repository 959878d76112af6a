package issue

import (
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// A node does not send requests before the time that the authority has set, whichever timer starts it.
func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for name, value := range map[string]func(time.Time) string{
		"seconds": func(time.Time) string { return "7200" },
		"time":    func(at time.Time) string { return at.Add(2 * time.Hour).Format(http.TimeFormat) },
	} {
		t.Run(name, func(t *testing.T) {
			at, requests := now, 0
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				requests++
				w.Header().Set("Retry-After", value(at))
				w.WriteHeader(http.StatusTooManyRequests)
				_, _ = w.Write([]byte(`{"type":"urn:ietf:params:acme:error:rateLimited","detail":"too many orders"}`))
			}))
			defer server.Close()
			cas := x509.NewCertPool()
			cas.AddCert(server.Certificate())
			client := Client{Now: func() time.Time { return at }, Account: filepath.Join(t.TempDir(), "acme.json")}
			for _, c := range []struct {
				after    time.Duration
				requests int
				want     string
			}{
				{0, 1, "too many orders"},
				{time.Hour, 1, "the authority has asked for no request before 2026-01-02T05:04:05Z"},
				{3 * time.Hour, 2, "too many orders"},
			} {
				at = now.Add(c.after)
				_, _, err := client.Certificate(t.Context(), node.Issuer{ACME: &node.ACMEIssuer{Directory: server.URL}}, reference.Reader{RootCAs: cas}, []string{"node.example"})
				if err == nil || !strings.Contains(hints.Render(err), c.want) || requests != c.requests {
					t.Errorf("after %s: %d requests, want %d: %v", c.after, requests, c.requests, err)
				}
			}
		})
	}
}
