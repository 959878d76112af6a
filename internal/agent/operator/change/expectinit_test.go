package change

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyAnEmptyServerExpectsItsInitialisation(t *testing.T) {
	for _, hasData := range []bool{false, true} {
		api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"type": "shamir", "initialized": %t, "sealed": true, "standby": true, "version": "2.0.1"}`, hasData)
		}))
		t.Cleanup(api.Close)
		n := &Node{Root: t.TempDir(), Joiner: func() (*cluster.Joiner, error) {
			return cluster.New(cluster.Options{Local: api.URL, Transport: api.Client().Transport, Log: slog.New(slog.DiscardHandler)}), nil
		}}
		must.NoError(t, os.MkdirAll(filepath.Dir(n.path(node.OwnInitPath)), 0o755))
		_, err := n.expectInit(t.Context(), nil, struct{}{})
		if (err != nil) != hasData || n.has(node.OwnInitPath) == hasData {
			t.Errorf("with data: %t: got %v, and the mark: %t", hasData, err, n.has(node.OwnInitPath))
		}
	}
}
