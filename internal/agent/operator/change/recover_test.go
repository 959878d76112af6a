package change

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

// survivor is a node behind the real API whose server never responds, so no recovery of it gets an active node.
type survivor struct {
	Units
	node    *Node
	client  *nodeclient.Node
	data    raftdata.State
	damaged error
	server  *http.ServeMux // of both survivors
}

func (*survivor) Run(context.Context, string) error  { return nil }
func (*survivor) Stop(context.Context, string) error { return nil }

// recovered reports whether the server would start as a cluster of its own.
func (s *survivor) recovered() bool { return s.data.Pending && !s.node.has(node.HeldPath) }

// twoOfFive returns the survivors of a cluster of five, whose logs end at the same entry.
func twoOfFive(t *testing.T) (a, b *survivor) {
	responses := http.NewServeMux()
	api := httptest.NewServer(responses)
	t.Cleanup(api.Close)
	site := operatortest.NewSite(t)
	var peers []raftdata.Peer
	for i, id := range "abcde" {
		peers = append(peers, raftdata.Peer{ID: string(id), Address: fmt.Sprintf("127.0.0.1:%d", 8201+i)})
	}
	start := func(own raftdata.Peer) *survivor {
		s := &survivor{server: responses, data: raftdata.State{Last: raftdata.Position{Term: 5, Index: 9}, Members: peers}}
		s.node = &Node{Root: t.TempDir(), Server: server.Products[0], Units: s, Limits: DefaultLimits}
		s.node.Data = func(_ context.Context, q raftdata.Request) (raftdata.State, error) {
			if q.Step == raftdata.Recover {
				s.data.Pending, s.data.Members, s.data.Copies = true, q.Peers, []raftdata.Copy{{}}
			}
			return s.data, s.damaged
		}
		s.node.Joiner = func() (*cluster.Joiner, error) {
			id := node.Identity{NodeID: own.ID, APIAddr: api.URL, ClusterAddr: "https://" + own.Address}
			return cluster.New(cluster.Options{Identity: id, Local: api.URL, Log: slog.New(slog.DiscardHandler)}), nil
		}
		for _, directory := range []string{cluster.DefaultStateDir, "/run/hostcheck"} {
			if err := os.MkdirAll(s.node.path(directory), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		s.client = site.Client(site.Start(own.ID, s.node.Handlers()), operator.Admin)
		return s
	}
	return start(peers[0]), start(peers[1])
}

// planned plans a recovery now, and returns the function that executes it after the confirmation.
func planned(t *testing.T, action messages.Action, kept, other *survivor) func() []nodeops.Change {
	nodes := []*nodeclient.Node{kept.client, other.client}
	members := nodeops.SurveyAll(t.Context(), nodes, messages.SurveyParameters{Raft: true})
	plan, err := nodeops.NewPlan(members, nodeops.Request{Action: action, Keep: kept.client.Address})
	if err != nil {
		t.Fatal(err)
	}
	return func() []nodeops.Change {
		return nodeops.Runner{Progress: func(*nodeclient.Node, string) {}}.Recover(t.Context(), plan)
	}
}

func TestTwoAdminsDoNotRecoverTwoClusters(t *testing.T) {
	a, b := twoOfFive(t)
	first, second := planned(t, messages.SetPeers, a, b), planned(t, messages.SetPeers, b, a)
	if first(); !a.recovered() {
		t.Fatal("the first admin has not recovered a")
	}
	if second(); b.data.Pending {
		t.Error("the second admin has recovered b, which the first one had held")
	}
	if planned(t, messages.SetPeers, a, b)(); !a.recovered() || b.recovered() {
		t.Error("a new plan has not finished the recovery")
	}
}

func TestRecoveryStopsIfANodeToBeResetHasStoredWritesSinceThePlan(t *testing.T) {
	a, b := twoOfFive(t)
	confirm := planned(t, messages.SetPeers, a, b)
	b.data.Last.Index++
	if changes := confirm(); a.data.Pending || b.node.has(node.HeldPath) {
		t.Errorf("the outdated plan was executed: %+v", changes)
	}
}

func TestRecoveryStopsIfTheClusterHasGotAnActiveNodeSinceThePlan(t *testing.T) {
	a, b := twoOfFive(t)
	confirm := planned(t, messages.SetPeers, a, b)
	a.server.HandleFunc("/v1/sys/", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"initialized": true, "sealed": false, "standby": false, "is_self": true, "leader_cluster_address": "https://127.0.0.1:8203"}`)
	})
	if changes := confirm(); a.data.Pending || b.node.has(node.HeldPath) {
		t.Errorf("a cluster that serves was recovered: %+v", changes)
	}
}

func TestUndoWithoutACopyLeavesDamagedDataAlone(t *testing.T) {
	a, b := twoOfFive(t)
	a.damaged = errors.New("the file is damaged")
	err := planned(t, messages.Undo, a, b)()[0].Err
	if err == nil || operator.ErrorOf(err).Code != operator.Refused || a.node.has(node.HeldPath) {
		t.Errorf("got %v with the notices %q, want a refusal without any", err, node.Notices(a.node.Root))
	}
}

func TestTheCopiesOfANodeWithoutOtherDataAreNotDiscarded(t *testing.T) {
	a, _ := twoOfFive(t)
	a.data = raftdata.State{Copies: []raftdata.Copy{{Name: "the only one"}}}
	if err := a.node.mark(node.HeldPath); err != nil {
		t.Fatal(err)
	}
	members := nodeops.SurveyAll(t.Context(), []*nodeclient.Node{a.client}, messages.SurveyParameters{})
	changes, err := nodeops.Runner{Progress: func(*nodeclient.Node, string) {}}.DiscardCopies(t.Context(), members)
	if err != nil || changes[0].Err == nil {
		t.Errorf("got %+v and %v, want a refusal of the node", changes, err)
	}
}

func TestUndoFailsIfTheServerStaysDown(t *testing.T) {
	a, b := twoOfFive(t)
	a.data.Copies = []raftdata.Copy{{Name: "copy", Last: a.data.Last}}
	if c := planned(t, messages.Undo, a, b)()[0]; c.Err == nil {
		t.Errorf("the return has succeeded with a server that is %s", c.Result.Condition)
	}
}
