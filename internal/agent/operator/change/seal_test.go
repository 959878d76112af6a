package change

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/sealhold"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

func TestServerIsNotStoppedWhileItsSealFails(t *testing.T) {
	var challengeStatus atomic.Int32
	challengeStatus.Store(http.StatusInternalServerError)
	active := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch body := must.Get(io.ReadAll(r.Body)); {
		case !strings.HasSuffix(r.URL.Path, "/challenge"):
			fmt.Fprint(w, `{"initialized": true, "sealed": false, "ha_enabled": true, "is_self": true, "type": "transit"}`)
		case strings.Contains(string(body), "server_id"):
			w.WriteHeader(int(challengeStatus.Load()))
		default:
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	t.Cleanup(active.Close)
	s := newSlottedSite(t, 1)
	m := s.machines[0]
	m.running = true
	m.node.Data = func(context.Context, raftdata.Request) (raftdata.State, error) { return raftdata.State{}, nil }
	m.node.Joiner = func() (*cluster.Joiner, error) {
		return cluster.New(cluster.Options{Local: active.URL, Transport: active.Client().Transport, Log: slog.New(slog.DiscardHandler)}), nil
	}
	must.NoError(t, sealhealth.Settings{Type: "transit", Key: "unseal"}.Write(m.node.Root))

	const reason = "cannot use its key unseal"
	for _, op := range []string{operator.Restart, operator.Reboot} {
		insist := messages.StopParameters{RiskQuorum: true}
		_, err := nodeclient.Call[messages.Outcome](t.Context(), s.Client(m.api, operator.Admin), op, insist, nodeclient.Options{})
		if err == nil || operator.ErrorOf(err).Code != operator.Refused || !strings.Contains(hints.Render(err), reason) {
			t.Errorf("%v: got %v, want a refusal", op, err)
		}
	}
	s.expect(operator.Admin, nodeops.Upgrade{RiskQuorum: true}, reason, "")

	challengeStatus.Store(http.StatusServiceUnavailable) // The last result then counts.
	must.NoError(t, sealhealth.State{Type: "transit", Key: "unseal", Failure: "not found"}.Write(m.node.Root))
	s.expect(operator.Admin, nodeops.Upgrade{RiskQuorum: true}, reason, "")

	challengeStatus.Store(http.StatusOK)
	s.expect(operator.Admin, nodeops.Upgrade{RiskQuorum: true}, "upgraded, and permanent", "node-1")
}

func TestOnlyTheRestartOfAnAdminLiftsADeliberateSeal(t *testing.T) {
	noServer := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(noServer.Close)
	s := newSlottedSite(t, 1)
	m := s.machines[0]
	m.node.Limits.Back = m.node.Limits.Pace
	m.node.Joiner = func() (*cluster.Joiner, error) {
		id := node.Identity{NodeID: "node-1", Seal: "transit"}
		return cluster.New(cluster.Options{Identity: id, Local: noServer.URL, Log: slog.New(slog.DiscardHandler)}), nil
	}
	mark := sealhold.Of(m.node.Root, "node-1")
	must.NoError(t, os.MkdirAll(filepath.Dir(string(mark)), 0o755))
	must.NoError(t, os.WriteFile(string(mark), nil, 0o600))
	restart := func(role operator.Role, liftsSeal bool) string {
		r := nodeops.Runner{Progress: func(*nodeclient.Node, string) {}, Wait: time.Minute, Pace: 10 * time.Millisecond}
		turn := nodeops.Turn{Operation: operator.Restart, LiftsSeal: liftsSeal}
		return hints.Render(must.Get(r.InTurn(t.Context(), []*nodeclient.Node{s.Client(m.api, role)}, turn))[0].Err)
	}

	s.expect(operator.Admin, nodeops.Upgrade{RiskQuorum: true}, "sealed on purpose", "")
	if got := restart(operator.Admin, false); !strings.Contains(got, "sealed on purpose") {
		t.Errorf("a restart for another purpose: %s", got)
	}
	if got := restart(operator.Operator, true); !strings.Contains(got, "only an admin") {
		t.Errorf("the restart of an operator: %s", got)
	}
	if !mark.Exists() || m.restarted {
		t.Fatal("the seal was lifted")
	}
	if got := restart(operator.Admin, true); mark.Exists() || !m.restarted {
		t.Errorf("the restart of an admin has not lifted the seal: %s", got)
	}
}
