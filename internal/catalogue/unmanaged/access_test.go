package unmanaged_test

import (
	"context"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
)

type token string

func (t token) Reveal() []byte { return []byte(t) }

// A token goes to the listener with the configured certificate, not to one without TLS.
func TestAccess(t *testing.T) {
	sealed := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, `{"initialized":true,"sealed":false}`) })
	encrypted, plain := httptest.NewTLSServer(sealed), httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(encrypted.Close)
	t.Cleanup(plain.Close)
	address := func(s *httptest.Server) string { return s.Listener.Addr().String() }
	leaf := encrypted.Certificate()
	seen := host.TLSListener{Certificate: &host.Certificate{Subject: leaf.Subject.String(), NotAfter: leaf.NotAfter}}

	m := hardened()
	m.config = fmt.Sprintf("listener \"tcp\" {\n address = %q\n tls_disable = 1\n}\nlistener \"tcp\" {\n address = %q\n tls_cert_file = \"/tls.crt\"\n}\n", address(plain), address(encrypted))
	m.File("/tls.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: leaf.Raw}))).
		SetTLSListener(address(plain), host.TLSListener{Plaintext: 404}).SetTLSListener(address(encrypted), seen)
	h := m.host(t)
	server := unmanaged.Find(context.Background(), h).Servers[0]
	api, err := server.Access(h, token("hvs.test"))
	if err != nil {
		t.Fatal(err)
	}
	if err := api.Unsealed(context.Background()); err != nil {
		t.Errorf("the listener with TLS does not respond: %v", err)
	}

	seen.Certificate = &host.Certificate{Subject: "CN=somebody else"}
	m.SetTLSListener(address(encrypted), seen).SetTLSListener(address(plain), host.TLSListener{})
	if _, err := server.Access(h, token("hvs.test")); err == nil || !strings.Contains(err.Error(), "no TCP listener with the certificate") {
		t.Errorf("another certificate: %v", err)
	}
}
