package vaultclient

import (
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

func TestEitherNameAcceptsTheHostOrTheClusterAndNothingElse(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	for _, c := range []struct {
		issuer     *certtest.CA
		name, want string
	}{
		{ca, "127.0.0.1", ""},
		{ca, "vault.example.net", ""},
		{ca, "other.example.net", "x509: cannot validate certificate for 127.0.0.1"},
		{certtest.NewCA(t, certtest.Today()), "vault.example.net", "unknown authority"},
	} {
		pair, err := tls.X509KeyPair(c.issuer.Issue(certtest.Today(), c.name))
		if err != nil {
			t.Fatal(err)
		}
		server := httptest.NewUnstartedServer(http.NotFoundHandler())
		server.TLS, server.Config.ErrorLog = &tls.Config{Certificates: []tls.Certificate{pair}}, log.New(io.Discard, "", 0)
		server.StartTLS()
		client := http.Client{Transport: EitherName(&http.Transport{TLSClientConfig: &tls.Config{RootCAs: certificates.Pool(ca.PEM)}}, "vault.example.net")}
		response, err := client.Get(server.URL)
		if err == nil {
			response.Body.Close()
		}
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("a certificate for %s: %v; want %q", c.name, err, c.want)
		}
		server.Close()
	}
}
