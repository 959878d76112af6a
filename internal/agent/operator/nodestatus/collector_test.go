package nodestatus

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestRefusedListOfMembersHasTheTokenRenewed(t *testing.T) {
	for status, want := range map[int]bool{http.StatusForbidden: true, http.StatusServiceUnavailable: false} {
		server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		t.Cleanup(server.Close)
		renews := false
		in := &Collector{Root: t.TempDir(), ServerAddr: server.URL, Token: func() []byte { return []byte("revoked") }}
		in.Refused = func() { renews = true }
		folder := filepath.Join(in.Root, node.AgentTLS)
		must.NoError(t, os.MkdirAll(folder, 0o700))
		must.NoError(t, os.WriteFile(filepath.Join(folder, "tls.crt"), certtest.PEM(server.Certificate()), 0o600))

		in.readMembers(t.Context(), 0)
		if renews != want {
			t.Errorf("after the status %d, the token is renewed: %t", status, renews)
		}
	}
}
