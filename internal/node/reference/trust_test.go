package reference_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestServerOfNodeConfigMayServeReferences(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "value") }))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{must.Get(tls.X509KeyPair(ca.Issue(certtest.Today(), "127.0.0.1")))}}
	server.StartTLS()
	defer server.Close()
	reader := reference.Reader{Root: t.TempDir(), RootCAs: x509.NewCertPool()}
	location := reference.Reference(server.URL + "/ca.pem")

	if _, err := reader.Read(t.Context(), location, 100); !strings.Contains(hints.Render(err), "node_config_ca") {
		t.Errorf("without the CA, got %v, want a hint", err)
	}
	file := filepath.Join(reader.Root, reference.ConfigServerCAPath)
	must.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must.NoError(t, os.WriteFile(file, append([]byte("# CA certificates\n"), ca.PEM...), 0o644))
	if value, err := reader.Read(t.Context(), location, 100); string(value) != "value" {
		t.Errorf("got %q, %v", value, err)
	}
	if !reader.WithCAs(nil).RootCAs.Equal(x509.NewCertPool()) {
		t.Error("the CA is also trusted for issuers and stores")
	}
}
