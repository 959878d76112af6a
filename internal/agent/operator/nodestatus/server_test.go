package nodestatus

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestStandbyThatWillRefuseItsSharesIsReportedWhileItServes(t *testing.T) {
	for _, tt := range []struct {
		seal                 string
		seemsRemoved, isLost bool
	}{
		{seal: "shamir", seemsRemoved: true, isLost: true},
		{seal: "shamir"},
		{seal: "transit", seemsRemoved: true},
	} {
		// One answer serves for sys/health, sys/leader and sys/seal-status.
		server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"initialized": true, "sealed": false, "standby": true, "ha_connection_healthy": true,
				"leader_address": "https://other:8200", "type": %q, "removed_from_cluster": %t}`, tt.seal, tt.seemsRemoved)
		}))
		t.Cleanup(server.Close)
		r := Reader{Root: t.TempDir(), ServerAddr: server.URL}
		must.NoError(t, os.MkdirAll(r.path(node.AgentTLS), 0o700))
		must.NoError(t, os.WriteFile(r.path(node.AgentTLS+"/tls.crt"), certtest.PEM(server.Certificate()), 0o600))

		var s operator.NodeStatus
		must.NoError(t, r.server(t.Context(), &s))
		warns := strings.Contains(fmt.Sprint(s.Findings(s.Time)), "cannot be unsealed after its next start")
		if s.Server.State != operator.ServerStandby || s.Server.RefusesShares != tt.isLost || warns != tt.isLost {
			t.Errorf("%+v: got %+v and %q", tt, s.Server, s.Findings(s.Time))
		}
	}
}
