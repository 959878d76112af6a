package issue

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// Errors that end by themselves are retried; the last one is reported.
func TestRetries(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	tomorrow := certtest.Validity{From: time.Now().Add(time.Hour), Until: time.Now().Add(48 * time.Hour)}
	for name, c := range map[string]struct {
		valid  certtest.Validity
		status int
		error  string
		want   []string
	}{
		"sealed server":                {certtest.Today(), 503, "Vault is sealed", []string{"timed out: auth/gcp/login: HTTP status 503: Vault is sealed"}},
		"clock behind for AWS":         {certtest.Today(), 400, "received error code 403 from STS: Signature expired: 1 is now earlier than 2", []string{"Signature expired: 1", "hint: this node's clock is at "}},
		"clock behind its certificate": {tomorrow, 503, "", []string{"timed out: ", "not valid before " + tomorrow.From.UTC().Format(time.RFC3339), "hint: check that the time servers can be reached"}},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(c.status)
				_, _ = w.Write([]byte(`{"errors":["` + c.error + `"]}`))
			}))
			pair, err := tls.X509KeyPair(ca.Issue(c.valid, "127.0.0.1"))
			if err != nil {
				t.Fatal(err)
			}
			server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
			server.StartTLS()
			defer server.Close()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			retries := 0
			client := Client{Metadata: cloudtest.Always("jwt"), OnRetry: func(error) { retries++ }, Now: time.Now}
			issuer := node.Issuer{Vault: &node.VaultIssuer{Address: server.URL, Mount: "pki", Role: "node", Auth: node.IssuerAuth{Method: "gcp", Options: map[string]string{"mount": "gcp", "role": "node"}}}}
			_, _, err = client.Certificate(ctx, issuer, reference.Reader{RootCAs: certificates.Pool(ca.PEM)}, []string{"node.example"})
			if err == nil || retries == 0 {
				t.Fatalf("%v after %d retries", err, retries)
			}
			for _, want := range append(c.want, "cannot log in to "+server.URL+" at auth/gcp as node: ") {
				if !strings.Contains(hints.Render(err), want) {
					t.Errorf("no %q in: %v", want, err)
				}
			}
		})
	}
}
