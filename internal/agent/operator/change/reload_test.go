package change

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

// reloadable is a node behind the real API. It plays systemd and configure, and has no server. The words in its
// node.hcl decide which new connections fail. The tests in internal/e2e/operations use real nodes.
type reloadable struct {
	Units
	node  *Node
	id    string
	slots *operator.Slots
}

type reloadableSite struct {
	nodeops.Runner
	machines []*reloadable
	nodes    []*nodeclient.Node
}

// newReloadableSite returns three nodes, of a cluster whose fourth member is dead.
func newReloadableSite(t *testing.T, role operator.Role) *reloadableSite {
	api := operatortest.NewSite(t)
	s := &reloadableSite{Runner: nodeops.Runner{Progress: func(*nodeclient.Node, string) {}, Wait: time.Second, Pace: time.Millisecond}}
	var members []raftdata.Peer
	for i := range 4 {
		members = append(members, raftdata.Peer{ID: fmt.Sprint("node-", i), Address: fmt.Sprintf("node-%d:8201", i)})
	}
	for _, member := range members[:3] {
		m := &reloadable{id: member.ID}
		m.node = &Node{Root: t.TempDir(), Server: server.Products[0], Units: m, Joiner: m.joiner,
			Limits: Limits{Proof: time.Minute, Pace: time.Millisecond},
			Data: func(context.Context, raftdata.Request) (raftdata.State, error) {
				return raftdata.State{Members: members}, nil
			},
			Connect: func(_ context.Context, e link.Endpoint) link.Link { return s.connect(m, e) },
		}
		err := errors.Join(os.MkdirAll(m.node.path("/run/hostcheck"), 0o755), os.MkdirAll(m.node.path("/var/lib/hostcheck"), 0o755))
		if err = errors.Join(err, m.use([]byte("previous"))); err != nil {
			t.Fatal(err)
		}
		api.Start(m.id, m.handlers())
		s.machines = append(s.machines, m)
	}
	session, err := nodeclient.Open(api.ContextFile(api.Issue(role)), "test")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(session.Close)
	session.Connect = func(context.Context, link.Endpoint) link.Link { return link.Link{Stage: link.Silent} }
	if s.nodes, err = session.Nodes(api.Nodes[0].Address, api.Nodes[1].Address, api.Nodes[2].Address); err != nil {
		t.Fatal(err)
	}
	return s
}

func (m *reloadable) handlers() worker.Handlers {
	handlers := m.node.Handlers()
	handlers[operator.Survey] = worker.Handle(func(ctx context.Context, c *worker.Call, p messages.SurveyParameters) (any, error) {
		survey, err := m.node.survey(ctx, c, p)
		survey.Condition = cluster.Standby
		survey.Slots = m.slots
		return survey, err
	})
	handlers[operator.Probe] = worker.Handle(func(context.Context, *worker.Call, struct{}) (diagnose.ProbeResult, error) {
		seal := diagnose.Attempt{Key: "seal", Host: "seal.example", Port: "8200"}
		if strings.Contains(m.document(), "no seal") {
			seal.Problem = "no answer"
		}
		return diagnose.ProbeResult{Attempts: []diagnose.Attempt{seal}}, nil
	})
	return handlers
}

func (s *reloadableSite) connect(from *reloadable, e link.Endpoint) link.Link {
	for _, to := range s.machines {
		blocked := to != from && (strings.Contains(from.document(), "no way out") || strings.Contains(to.document(), "no way in"))
		if strings.HasPrefix(e.Address, to.id+":") && !blocked {
			return link.Link{Stage: link.Verified, Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}}
		}
	}
	return link.Link{Stage: link.Silent, Problem: "no answer"}
}

func (m *reloadable) joiner() (*cluster.Joiner, error) {
	id := node.Identity{NodeID: m.id, APIAddr: "https://" + m.id + ":8200", ClusterAddr: "https://" + m.id + ":8201"}
	return cluster.New(cluster.Options{Identity: id, Local: "none://", Log: slog.New(slog.DiscardHandler)}), nil
}

func (m *reloadable) document() string {
	document, _ := configure.Current(m.node.Root)
	return string(document)
}

func (m *reloadable) use(document []byte) error {
	return os.WriteFile(m.node.path("/run/hostcheck/node.hcl"), document, 0o600)
}

func (m *reloadable) Run(_ context.Context, unit string) error {
	if unit != configureUnit {
		return errors.New("the server does not start")
	}
	path := filepath.Join(m.node.Root, "run/hostcheck/trial.json")
	content, err := os.ReadFile(path)
	var trial configure.Trial
	if err := errors.Join(err, json.Unmarshal(content, &trial)); err != nil {
		return err
	}
	if trial.Reverted {
		return m.use(trial.Previous)
	}
	trial.Source = "digest"
	trial.Noted = configure.Warnings{IfAccepted: []string{fmt.Sprint("no data: ", trial.Terms.NoData)}, IfFailed: []string{"beware"}}
	content, err = json.Marshal(trial)
	return errors.Join(err, os.WriteFile(path, content, 0o600), m.use(trial.Sent))
}

func (*reloadable) Running(context.Context, string) (bool, error) { return false, nil }
func (*reloadable) Stop(context.Context, string) error            { return nil }
func (*reloadable) Restart(context.Context, string) error         { return nil }
func (*reloadable) Reload(context.Context, string) error          { return nil }

func (s *reloadableSite) documents() string {
	return s.machines[0].document() + ", " + s.machines[1].document() + ", " + s.machines[2].document()
}

func TestReloadStopsAtTheFirstNodeWhoseNewConnectionsAreWorse(t *testing.T) {
	const untouched = "previous, previous, previous"
	for name, c := range map[string]struct {
		role          operator.Role
		file          string
		noProof       bool
		failure, want string
	}{
		"a good file":              {operator.Admin, "good", false, "", "good, good, good"},
		"the members are shut out": {operator.Admin, "no way in", false, "can no longer connect to the API of the member at node-0", untouched},
		"the node is shut in":      {operator.Admin, "no way out", false, "the node can no longer connect to the API of the member at node-1", untouched},
		"the seal is out of reach": {operator.Admin, "no seal", false, "the node can no longer connect to seal", untouched},
		"an admin insists":         {operator.Admin, "no seal", true, "", "no seal, no seal, no seal"},
		"an operator insists":      {operator.Operator, "", true, "only an admin may keep a change without its proof", untouched},
	} {
		t.Run(name, func(t *testing.T) {
			s := newReloadableSite(t, c.role)
			wish := nodeops.Reload{NoProof: c.noProof}
			if c.file != "" {
				wish.Content = []byte(c.file)
			}
			changes, err := s.Reload(t.Context(), s.nodes, wish)
			for _, change := range changes {
				err = errors.Join(err, change.Err)
			}
			if (err == nil) != (c.failure == "") || !strings.Contains(hints.Render(err), c.failure) || s.documents() != c.want {
				t.Errorf("the nodes use %q after: %v", s.documents(), err)
			}
		})
	}
}

func TestMembersThatAreNotSelectedProveAReloadToo(t *testing.T) {
	s := newReloadableSite(t, operator.Admin)
	changes, err := s.Reload(t.Context(), s.nodes[:1], nodeops.Reload{Content: []byte("no way in")})
	if err != nil || changes[0].Err == nil || s.machines[0].document() != "previous" {
		t.Errorf("the node uses %q after %v and %v", s.machines[0].document(), changes, err)
	}
}

func TestEachNodeGetsItsOwnFileAndShowsThatItIsOnTrial(t *testing.T) {
	s := newReloadableSite(t, operator.Admin)
	first := s.machines[0].node
	isOnTrial := func() bool { return slices.Contains(node.Notices(first.Root), node.ReloadNotice) }
	first.Reached = func(point string) error {
		if !isOnTrial() {
			t.Errorf("there is no notice after the step %q", point)
		}
		return nil
	}
	files := map[*nodeclient.Node][]byte{s.nodes[0]: []byte("first"), s.nodes[1]: []byte("second")}
	changes, err := s.Reload(t.Context(), s.nodes[:2], nodeops.Reload{ContentFor: files})
	if got := s.machines[0].document() + " " + s.machines[1].document(); got != "first second" || isOnTrial() {
		t.Errorf("the nodes use %q after %v and %v; on trial: %t", got, changes, err, isOnTrial())
	}
}

func TestNodeReturnsIfNoVerdictArrives(t *testing.T) {
	s := newReloadableSite(t, operator.Admin)
	m := s.machines[0]
	m.node.Limits.Proof = 10 * time.Millisecond
	var c messages.Challenge
	silent := nodeclient.Options{Item: func(item json.RawMessage) error { return json.Unmarshal(item, &c) }}
	p := messages.ReloadParameters{Content: []byte("good"), Confirm: true}
	_, err := nodeclient.Call[messages.Outcome](t.Context(), s.nodes[0], operator.Reload, p, silent)
	if !strings.Contains(fmt.Sprint(err), "has not confirmed") || m.document() != "previous" || m.node.has(node.KeptConfigPath) {
		t.Errorf("the node uses %q after: %v", m.document(), err)
	}
	_, err = nodeclient.Call[struct{}](t.Context(), s.nodes[0], operator.Confirm, messages.Verdict{Token: c.Token}, nodeclient.Options{})
	if err == nil || operator.ErrorOf(err).Code != operator.Refused {
		t.Errorf("a late verdict gets: %v", err)
	}
}

func TestEarlierClientLearnsThatTheServerIsStillDown(t *testing.T) {
	s := newReloadableSite(t, operator.Admin)
	p := messages.ReloadParameters{Content: []byte("good")}
	_, err := nodeclient.Call[messages.Outcome](t.Context(), s.nodes[0], operator.Reload, p, nodeclient.Options{})
	if m := s.machines[0]; !strings.Contains(fmt.Sprint(err), "its server is down") || m.document() != "good" || !m.node.has(node.KeptConfigPath) {
		t.Errorf("the node uses %q after: %v", m.document(), err)
	}
}

func TestReloadReportsTheWarningsOfItsOutcome(t *testing.T) {
	for file, want := range map[string]string{"good": "warning: no data: false", "no seal": "warning: beware"} {
		s := newReloadableSite(t, operator.Admin)
		changes, err := s.Reload(t.Context(), s.nodes[:1], nodeops.Reload{Content: []byte(file)})
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(changes[0].Result.Summary, " ", hints.Render(changes[0].Err)); !strings.Contains(got, want) || strings.Count(got, "warning") != 1 {
			t.Errorf("%s: got %q", file, got)
		}
	}
}

func TestNodeThatIsNotConfiguredKnowsThatItHasNoData(t *testing.T) {
	s := newReloadableSite(t, operator.Admin)
	n := s.machines[0].node
	n.Joiner = func() (*cluster.Joiner, error) { return nil, errors.New("not configured") }
	n.Data = func(context.Context, raftdata.Request) (raftdata.State, error) { return raftdata.State{}, nil }
	before, err := (&operation{Node: n}).observe(t.Context(), messages.ReloadParameters{})
	if err != nil || !before.noData {
		t.Errorf("got %+v and %v", before, err)
	}
}

func TestCredentialsNeedAnAdminAndAKnownName(t *testing.T) {
	token := credential.Request{Values: credential.Values{node.CredentialToken: []byte("hush")}}
	for want, c := range map[string]struct {
		role    operator.Role
		request credential.Request
	}{
		"only an admin may change credentials": {operator.Operator, token},
		"only an admin":                        {operator.Operator, credential.Request{Restore: []string{node.CredentialOperatorCA}}},
		"no credential has the name":           {operator.Admin, credential.Request{Restore: []string{node.CredentialToken + "=hush"}}},
		"given twice":                          {operator.Admin, credential.Request{Values: token.Values, Restore: token.Values.Names()}},
	} {
		s := newReloadableSite(t, c.role)
		changes, err := s.Reload(t.Context(), s.nodes, nodeops.Reload{Credentials: c.request})
		if err != nil {
			t.Fatal(err)
		}
		if got := hints.Render(changes[0].Err); !strings.Contains(got, want) || strings.Contains(got, "hush") {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}
