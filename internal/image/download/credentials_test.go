package download

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestOnlyTheMirrorSeesItsPassword(t *testing.T) {
	mirror := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password == "PLANTED" {
			fmt.Fprint(w, `{"versions": {}}`)
		}
	}))
	defer mirror.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: mirror.Certificate().Raw})
	address := strings.Replace(mirror.URL, "//", "//me:PLANTED@", 1)
	for suffix, want := range map[string]string{"": "no version in", "?a": "without query", "/%": "not a valid URL"} {
		_, err := Resolve(t.Context(), Request{Product: "vault", Version: "~> 2.0", Mirror: address + suffix, CACertificates: ca, Cache: t.TempDir()})
		if text := hints.Render(err); !strings.Contains(text, want) || strings.Contains(text, "PLANTED") {
			t.Errorf("got %q, want %q and no password", text, want)
		}
	}
}
