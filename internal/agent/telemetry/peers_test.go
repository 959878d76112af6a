package telemetry

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/leftout"
)

func TestPeersReadOnlyTheRecordOfRecoveries(t *testing.T) {
	const peer, monitor = "10.0.0.2:1234", "10.9.0.1:1234"
	peers := Peers{Record: filepath.Join(t.TempDir(), "absent"), IsOnlyPeer: func(a netip.Addr) bool { return a.String() != "10.9.0.1" }}
	handler := peers.Serve(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }))
	for _, c := range []struct {
		client, path string
		want         int
	}{
		{peer, leftout.Endpoint, http.StatusOK},
		{peer, "/report", http.StatusForbidden},
		{monitor, "/report", http.StatusNoContent},
		{"127.0.0.1:1234", "/report", http.StatusNoContent},
	} {
		request := httptest.NewRequest(http.MethodGet, c.path, nil)
		request.RemoteAddr = c.client
		response := httptest.NewRecorder()
		handler.ServeHTTP(response, request)
		if response.Code != c.want {
			t.Errorf("%s from %s: got %d, want %d", c.path, c.client, response.Code, c.want)
		}
	}
}
