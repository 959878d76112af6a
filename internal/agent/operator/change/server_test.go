package change

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestServerThatCouldNotBeUnsealedAgainIsStoppedOnlyIfAnAdminInsists(t *testing.T) {
	t.Run("as a standby", func(t *testing.T) { requireRefusedStops(t, true) })
	t.Run("during an election", func(t *testing.T) { requireRefusedStops(t, false) })
}

func requireRefusedStops(t *testing.T, hasLeader bool) {
	// One answer serves for sys/health, sys/leader and sys/seal-status.
	standby := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"initialized": true, "sealed": false, "standby": true, "ha_connection_healthy": %t,
			"leader_cluster_address": "https://other:8201", "type": "shamir", "removed_from_cluster": true}`, hasLeader)
	}))
	t.Cleanup(standby.Close)
	s := newSlottedSite(t, 1)
	m := s.machines[0]
	m.running = true
	var isTorn atomic.Bool
	m.node.Data = func(context.Context, raftdata.Request) (data raftdata.State, _ error) {
		if isTorn.Load() {
			data.Keys.Tear.Damage = raftdata.NoShares
		}
		return data, nil
	}
	m.node.Joiner = func() (*cluster.Joiner, error) {
		return cluster.New(cluster.Options{Local: standby.URL, Transport: standby.Client().Transport,
			Log: slog.New(slog.DiscardHandler)}), nil
	}

	turns := must.Get(nodeops.Turns(t.Context(), []*nodeclient.Node{s.Client(m.api, operator.Admin)}))
	if !turns[0].Result.LostByStop {
		t.Error("the survey does not tell the plan that a stop loses the server")
	}
	const reason = "nobody can unseal it after a stop"
	for _, op := range []string{operator.Restart, operator.Reboot} {
		_, err := nodeclient.Call[messages.Outcome](t.Context(), s.Client(m.api, operator.Admin), op, messages.StopParameters{}, nodeclient.Options{})
		if err == nil || operator.ErrorOf(err).Code != operator.Refused || !strings.Contains(hints.Render(err), reason) {
			t.Errorf("%v: got %v, want a refusal", op, err)
		}
	}
	s.expect(operator.Admin, nodeops.Upgrade{}, reason, "")
	isTorn.Store(true) // Then not even an admin can insist.
	s.expect(operator.Admin, nodeops.Upgrade{RiskQuorum: true}, "was torn", "")
	isTorn.Store(false)
	s.expect(operator.Admin, nodeops.Upgrade{RiskQuorum: true}, "upgraded, and permanent", "node-1")
}
