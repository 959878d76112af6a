//go:build slow

package change

import (
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// cutEverywhere cuts the power after the first change of an operation, then after the second, and so on. Each time the
// node boots, and then gets the same request again.
func (m *machine) cutEverywhere(prepare func(), ask func() error, booted, finished func()) {
	var points []string
	for steps := 0; ; steps++ {
		prepare()
		m.steps, m.last = steps, ""
		if err := ask(); m.last == "" {
			must.NoError(m.t, err)
			m.steps = -1
			finished()
			m.t.Logf("the power was cut after: %s", strings.Join(points, ", "))
			return
		}
		points = append(points, m.last)
		m.boot()
		booted()
		if err := ask(); err != nil {
			m.t.Fatalf("after a power cut at %q: %v", m.last, err)
		}
		finished()
	}
}

func TestRecoverySurvivesAPowerCutAtEveryStep(t *testing.T) {
	m := newMachine(t)
	m.cutEverywhere(m.loseQuorum, func() error { return m.ask(operator.Recover, m.alone()) }, func() {}, m.server.RequireProof)
}

func TestUndoSurvivesAPowerCutAtEveryStep(t *testing.T) {
	m := newMachine(t)
	m.boot()
	must.NoError(m.t, m.ask(operator.Recover, m.alone()))
	undo := func() error { return m.ask(operator.Recover, messages.RecoverParameters{Action: messages.Undo}) }
	m.cutEverywhere(m.boot, undo, func() {}, m.server.RequireProof)
}

func TestResetSurvivesAPowerCutAtEveryStep(t *testing.T) {
	m := newMachine(t)
	old, saved := m.server.NodeID, t.TempDir()
	m.server.Stop(os.Interrupt)
	must.NoError(m.t, os.CopyFS(saved, os.DirFS(m.server.Data)))
	initialized := func() bool {
		h, err := m.server.Health(t.Context())
		must.NoError(m.t, err)
		return h.Initialized
	}
	prepare := func() {
		m.server.Stop(os.Kill)
		must.NoError(m.t, m.remove(cluster.DefaultStateDir+"/former"))
		must.NoError(m.t, os.WriteFile(m.path(configure.NodeIDPath), []byte(old), 0o644))
		must.NoError(m.t, os.RemoveAll(m.server.Data))
		must.NoError(m.t, os.CopyFS(m.server.Data, os.DirFS(saved)))
		m.boot()
	}
	booted := func() {
		if m.server.Running() && initialized() != (m.server.NodeID == old) {
			t.Fatalf("after a power cut at %q the server runs with an id that does not belong to its data", m.last)
		}
	}
	m.cutEverywhere(prepare, func() error { return m.ask(operator.Reset, messages.ResetParameters{Abandon: true}) }, booted, func() {
		_, was, err := cluster.FormerMember(m.path(cluster.DefaultStateDir), m.server.NodeID)
		if must.NoError(m.t, err); !was || initialized() || m.server.NodeID == old {
			t.Fatalf("after a power cut at %q: kept from a bootstrap: %t, id %s, before %s", m.last, was, m.server.NodeID, old)
		}
	})
}

func TestOnlyMemberRefusesWhatCostsItsServiceOrItsData(t *testing.T) {
	m := newMachine(t)
	refuses := func(operation string, parameters any, why string) {
		t.Helper()
		err := m.ask(operation, parameters)
		if err == nil || operator.ErrorOf(err).Code != operator.Refused || !strings.Contains(hints.Render(err), why) || len(node.Notices(m.Root)) > 0 {
			t.Errorf("%s: got %v with the notices %q, want a refusal with %q", operation, err, node.Notices(m.Root), why)
		}
	}
	must.NoError(m.t, m.server.Write(t.Context(), "sys/mounts/strongroom", m.server.Token, map[string]string{"type": "kv-v2"}, nil))
	refuses(operator.Restart, struct{}{}, "only voter")
	refuses(operator.Recover, m.alone(), "has an active node")
	refuses(operator.Recover, messages.RecoverParameters{Action: messages.Hold}, "has an active node")
	refuses(operator.Reset, struct{}{}, "last copy")
	refuses(operator.Reset, messages.ResetParameters{RiskQuorum: true}, "last copy")
	refuses(operator.Snapshot, struct{}{}, "no snapshot block")
	must.NoError(m.t, m.ask(operator.Restart, messages.StopParameters{RiskQuorum: true}))
	must.NoError(m.t, m.ask(operator.Restart, struct{}{})) // it is sealed anyway
	refuses(operator.Reset, struct{}{}, "last copy")
	other := m.alone()
	other.Peers[0].ID = "other"
	refuses(operator.Recover, other, "do not include this node")
	refuses(operator.Recover, messages.RecoverParameters{Action: messages.Undo}, "no copy")
	m.server.RequireProof()
}

func TestSurveyNamesTheMembersWhoseSealedServersRespond(t *testing.T) {
	m := newMachine(t)
	m.boot()
	j, err := m.Joiner()
	must.NoError(m.t, err)
	const own = "127.0.0.1:8201" // a member is asked at its host, with the port of the API
	if active, running := j.ActiveNode(t.Context(), []string{"127.0.0.3:1", own}); active != "" || len(running) != 1 || running[0] != own {
		t.Errorf("got the active node %q and the running members %q, want only %s running", active, running, own)
	}
}

// The temporary cluster of a restore has no login for the agent.
func TestOnlyMemberIsAbandonedWithoutTheAgentsToken(t *testing.T) {
	m := newMachine(t)
	m.Limits.Quorum = 0
	m.server.Token = nil
	old := m.server.NodeID
	must.NoError(t, m.ask(operator.Reset, messages.ResetParameters{Abandon: true, RiskQuorum: true, KeepCopy: true}))
	if m.server.NodeID == old {
		t.Error("the node has kept its id")
	}
}
