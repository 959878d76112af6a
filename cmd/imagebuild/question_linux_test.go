package main

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestResetChecksTheNodeAgainAfterTheAnswer(t *testing.T) {
	for _, becomesHeld := range []bool{false, true} {
		var surveyed, reset atomic.Bool
		site := operatortest.NewSite(t)
		n := site.Start("node-a", worker.Handlers{
			operator.Status: func(_ context.Context, c *worker.Call) (any, error) {
				return operator.NodeStatus{Node: c.Node, Image: operator.Image{FeatureLevel: feature.Current}}, nil
			},
			operator.Survey: func(_ context.Context, c *worker.Call) (any, error) {
				s := messages.Survey{Node: c.Node, Cluster: "prod", Condition: cluster.Active}
				s.Raft.Last.Index = 7
				again := surveyed.Swap(true)
				if again && becomesHeld {
					s.Condition = cluster.Down
					s.Held = true
				}
				return s, nil
			},
			operator.Reset: func(context.Context, *worker.Call) (any, error) {
				reset.Store(true)
				return messages.Outcome{Condition: cluster.Active}, nil
			},
		})
		t.Setenv(nodeclient.FileVariable, site.ContextFile(site.Issue(operator.Admin)))
		t.Setenv(nodeclient.ContextVariable, "")
		_, screen := commandtest.Answer(t, process("node reset --timeout 1s --node "+n.Address), "yes\n")
		refused := strings.Contains(screen, "may have writes that its cluster lacks")
		if !strings.Contains(screen, commandtest.Question) || refused != becomesHeld || reset.Load() == becomesHeld {
			t.Errorf("held: %t, reset: %t\n%s", becomesHeld, reset.Load(), screen)
		}
	}
}

func TestRolloutRefusesIfItsNodesChangeDuringTheQuestion(t *testing.T) {
	for laterID, wantRefusal := range map[string]bool{"n1": false, "n2": true} {
		var listed, wrote atomic.Bool
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet {
				wrote.Store(true)
			}
			if !strings.HasSuffix(r.URL.Path, "/raft/configuration") {
				fmt.Fprint(w, `{"data": {"failure_tolerance": 0, "servers": {"n1": {"healthy": true}, "n2": {"healthy": true}}}}`)
				return
			}
			id := "n1"
			if listed.Swap(true) {
				id = laterID
			}
			fmt.Fprintf(w, `{"data": {"config": {"servers": [{"node_id": %q, "address": %q, "leader": true, "voter": true}]}}}`, id, r.Host)
		}))
		t.Cleanup(server.Close)
		t.Setenv("VAULT_ADDR", server.URL)
		t.Setenv("VAULT_TOKEN", "token")
		line := fmt.Sprintf("rollout %s --replace-all --timeout 100ms --api-port %s --agent-port %[2]s -- false",
			imageOf(t, strings.Repeat("b", 64)), must.Get(url.Parse(server.URL)).Port())
		_, screen := commandtest.Answer(t, process(line), "yes\n")
		refused := strings.Contains(screen, "the plan is no longer")
		if !strings.Contains(screen, commandtest.Question) || refused != wantRefusal || refused && wrote.Load() {
			t.Errorf("%s: wrote: %t\n%s", laterID, wrote.Load(), screen)
		}
	}
}

func TestRolloutWarnsOfNodesWithAnUnknownImage(t *testing.T) {
	line := fmt.Sprintf("rollout %s --api-port %s --agent-port %[2]s -- false", imageOf(t, strings.Repeat("b", 64)), liveNode(t))
	_, screen := commandtest.Answer(t, process(line), "no\n")
	if !strings.Contains(screen, "The image of n1 is unknown") || strings.Contains(screen, "Remove") {
		t.Error(screen)
	}
}

func TestQuestionIsCompleteWhenOutputIsRedirected(t *testing.T) {
	address, _ := watchedNode(t)
	for keys, wantRecord := range map[string]bool{"yes\n": true, "no\n": false} {
		var out bytes.Buffer
		cmd := process("node recover generate-root --risk-quorum")
		cmd.Stdout = &out
		_, screen := commandtest.Answer(t, cmd, keys)
		plan, _, _ := strings.Cut(screen, commandtest.Question)
		for _, want := range []string{address, quorumAtRisk} {
			if !strings.Contains(plan, want) {
				t.Errorf("the terminal does not show %q:\n%s", want, screen)
			}
		}
		if strings.Contains(out.String(), "Plan:") != wantRecord {
			t.Errorf("%q: the output is %q", keys, &out)
		}
	}
}

func TestRackUpDoesNotAskIfAllMachinesAreBlocked(t *testing.T) {
	text, _, contexts := rackOfOne(t, bmctest.Start(t, bmctest.Options{}))
	t.Setenv("BMC_PASSWORD", "wrong")
	line := "rack up --context-file " + contexts + " --inventory " + writeTemporary(t, "rack.hcl", text)
	code, screen := commandtest.Answer(t, process(line), "yes\n")
	if code != exitFailure || strings.Contains(screen, commandtest.Question) || !strings.Contains(screen, "access refused") {
		t.Errorf("exit status %d\n%s", code, screen)
	}
}
