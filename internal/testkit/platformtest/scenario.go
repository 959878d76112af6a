package platformtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// scenario implements [reconcile.Cluster] with the fixture's view.
type scenario struct {
	Fixture
	t     *testing.T
	names []string
	raft  *quorumtest.Cluster
}

func newScenario(t *testing.T, f Fixture) *scenario {
	var hosts []string
	for _, n := range f.View.Nodes {
		hosts = append(hosts, n.Host())
	}
	f.Run.Say = func(sentence string) { t.Log(sentence) }
	f.Run.Options.Timeout = time.Minute
	return &scenario{Fixture: f, t: t, names: clusterdir.Names(f.View.Nodes), raft: quorumtest.New(hosts...)}
}

func (s *scenario) Observe(context.Context) (clusterdir.View, error) { return s.View, nil }

func (s *scenario) SaveBackups(context.Context, clusterdir.View, clusterdir.Node) error { return nil }

func (s *scenario) Ask(_ context.Context, _ clusterdir.View, address string) (clusterdir.Node, error) {
	return clusterdir.Node{}, fmt.Errorf("the fixture has no node at %s", address)
}

func (s *scenario) Login(context.Context) (quorum.API, func(), error) { return s.raft, func() {}, nil }

func (s *scenario) tryPlan() (reconcile.MachinePlan, error) {
	s.Run.Provider = s.Open()
	return reconcile.PlanMachines(s.t.Context(), s.Run, s.View, s.Run.Image, s)
}

func (s *scenario) plan() reconcile.MachinePlan { return must.Get(s.tryPlan()) }

func (s *scenario) disconnect(node int) {
	s.View.Nodes = slices.Clone(s.View.Nodes)
	s.View.Nodes[node].Status = nil
	s.View.Nodes[node].Err = errors.New("no route")
}

func (s *scenario) loseCluster() {
	for i := range s.names {
		s.disconnect(i)
	}
	s.Run.Options.Restore = "archive"
}

// planOutdatedRestore brings all machines except the first back after the plan.
func (s *scenario) planOutdatedRestore() reconcile.MachinePlan {
	before := s.View
	s.loseCluster()
	s.Run.Options.Replace = s.names
	plan := s.plan()
	s.View = before
	s.disconnect(0)
	return plan
}

func (s *scenario) leaveShareAt(host string) {
	s.View.NodeAt(host).Status.Shares.Outstanding = []operator.OutstandingShare{{Owner: "bob", Kind: keyshares.UnsealKey}}
}

// Actions returns all actions of a plan.
func Actions(p reconcile.MachinePlan) []reconcile.Action {
	return slices.Concat(p.Copy, p.PowerOn, p.Prepare, p.Replace, p.Add, p.Remove)
}

func destructive(p reconcile.MachinePlan) []reconcile.Action {
	return slices.DeleteFunc(Actions(p), func(a reconcile.Action) bool { return a.Destroys == nil })
}

func (s *scenario) requireDestroyed(p reconcile.MachinePlan, want ...string) {
	s.t.Helper()
	var got []string
	for _, a := range destructive(p) {
		got = append(got, a.Destroys.Name)
		if !strings.Contains(a.Title, a.Destroys.Name) {
			s.t.Errorf("this title does not name %s: %s", a.Destroys.Name, a.Title)
		}
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("the plan destroys %q instead of %q, and is blocked by: %v", got, want, p.Blocked)
	}
}

// requireRefusal fails if the first destructive action begins.
func (s *scenario) requireRefusal(p reconcile.MachinePlan, text string) {
	s.t.Helper()
	all := destructive(p)
	all[0].Do = func(context.Context) error { return errors.New("the first action has begun") }
	err := p.Guard.Do(s.t.Context(), all)
	if pending, waits := errors.AsType[*clusterdir.Pending](err); waits {
		err = errors.New(pending.Tasks[0].Text)
	}
	s.requireError(err, text)
}

func (s *scenario) requireError(err error, text string) {
	s.t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), text) {
		s.t.Fatalf("the error is %v, and should contain %q", err, text)
	}
}
