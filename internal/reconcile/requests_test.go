package reconcile

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

// counted is a cluster that counts how often it is observed.
type counted struct {
	threeNodes
	location     clusterdir.Location
	delay        time.Duration
	observations atomic.Int32
}

func (c *counted) Locate(context.Context, *clusterdir.Run) (clusterdir.Location, error) {
	c.observations.Add(1)
	time.Sleep(c.delay)
	return c.location, nil
}

// connected is a person with a context, and without a key share.
type connected struct {
	clusterdir.Access
	contextFile string
}

func (c connected) Connect(clusterdir.Cluster, clusterdir.Location) (*nodeclient.Session, error) {
	return nodeclient.Open(c.contextFile, "")
}

func (connected) Identity() *holder.Identity { return nil }

// serveNodes starts the operator's API of nodes whose servers are in these states, and counts their status requests.
func (u *up) serveNodes(t *testing.T, states ...string) []atomic.Int32 {
	return u.serveView(t, viewOf(states...))
}

func (u *up) serveView(t *testing.T, v clusterdir.View) []atomic.Int32 {
	root, _, err := pki.CreateRoot(u.Dir.Path(clusterdir.KeysDir), "root", pki.Scope{Domains: []string{"vault.test"}}, time.Now().AddDate(5, 0, 0))
	must.NoError(t, err)
	site := operatortest.NewSite(t)
	cluster := &counted{}
	requests := make([]atomic.Int32, len(v.Nodes))
	for i, n := range v.Nodes {
		n.Status.APIAddr = "https://" + porttest.Address(t, "127.0.0.1")
		n.Status.Certificate.NotBefore = time.Now()
		n.Status.GateOpen = true
		n.Status.Image.FeatureLevel = feature.Current
		status := func(context.Context, *worker.Call) (any, error) {
			requests[i].Add(1)
			return n.Status, nil
		}
		started := site.Start(n.Name, worker.Handlers{operator.Status: status, operator.RequestCertificate: refuseToMakeAKey})
		cluster.location.Nodes = append(cluster.location.Nodes, started.Address)
	}
	path := site.ContextFile(site.Issue(operator.Admin))
	must.NoError(t, nodeclient.Update(path, func(f *nodeclient.File) error {
		f.Contexts[f.Current].ClusterCA += string(certtest.PEM(root.Certificate))
		return nil
	}))
	u.Provider = cluster
	u.Access = connected{u.Access, path}
	return requests
}

func refuseToMakeAKey(context.Context, *worker.Call) (any, error) {
	return nil, &operator.Error{Code: operator.Refused, Message: `this node does not make its own key, because its node.hcl has no issuer "cluster"`}
}

func TestViewAndCheckOfTheCATakeOneStatusRequestPerNode(t *testing.T) {
	u := newUp(t, "alice")
	requests := u.serveNodes(t, "active", "standby", "standby")
	v := must.Get(comparison.Observe(t.Context(), u.unsealer.observe))
	due := must.Get(comparison.PlanSignatures(t.Context(), u.Run, v))
	requireError(t, due.Plan.Failures[0], "log in to") // No server listens.
	for i := range requests {
		if got := requests[i].Load(); got != 1 {
			t.Errorf("node %d has got %d status requests", i, got)
		}
	}
}

func TestFailingOffersEndAndAskOtherNodesOnlyBeforeAndAfter(t *testing.T) {
	u := newUp(t, "alice")
	requests := u.serveNodes(t, "active", "standby", "sealed")
	var said string
	u.Say = func(sentence string) { said += sentence }
	for _, owes := range []bool{true, true, false} {
		v := must.Get(u.unsealer.poll(t.Context()))
		if got := u.unsealer.owesShare(v.Nodes[2]); got != owes {
			t.Fatalf("the share is owed: %t, want %t", got, owes)
		}
		if got := requests[1].Swap(0); got != 2 {
			t.Errorf("the standby has got %d status requests", got)
		}
	}
	if strings.Count(said, "gets no share from you") != 1 || !strings.Contains(said, u.Dir.Command("unseal")) {
		t.Errorf("up has said %q", said)
	}
}

func TestNoShareIsMissedWhileTheBootstrapMakesThem(t *testing.T) {
	for name, isNew := range map[string]bool{"a new server": true, "a server that has restarted during its bootstrap": false} {
		t.Run(name, func(t *testing.T) {
			u := newUp(t, "alice")
			v := viewOf("sealed", "uninitialized", "uninitialized")
			v.Nodes[0].Status.Units = []operator.UnitStatus{{Name: operator.BootstrapUnit, State: "active"}}
			u.serveView(t, v)
			if isNew {
				earlier := viewOf("uninitialized")
				earlier.Nodes[0].Address = u.Provider.(*counted).location.Nodes[0]
				must.Get(u.unsealer.remember(earlier, nil))
			}
			var said string
			u.Say = func(sentence string) { said += sentence }

			for range 3 {
				v = must.Get(u.unsealer.poll(t.Context()))
			}

			if waits := u.unsealer.owesShare(v.Nodes[0]); waits != isNew || strings.Contains(said, "gets no share") == isNew {
				t.Errorf("up waits: %t, and has said %q", waits, said)
			}
		})
	}
}

func TestBackgroundUnsealerUsesTheViewsOfTheRunningStep(t *testing.T) {
	for name, step := range map[string]func(*up, context.Context) (clusterdir.View, error){
		"a platform's wait": (*up).Observe,
		"the wait of up":    func(u *up, ctx context.Context) (clusterdir.View, error) { return u.unsealer.poll(ctx) },
	} {
		synctest.Test(t, func(t *testing.T) {
			u := newUp(t, "alice")
			cluster := &counted{delay: 5 * time.Second}
			u.Provider = cluster
			stop := u.unsealer.start(t.Context())
			defer stop()
			const views = 10
			for range views {
				began := time.Now()
				if v := must.Get(step(u, t.Context())); v.Time.Before(began) {
					t.Errorf("%s has got a view from before its call", name)
				}
				time.Sleep(pace / 2)
			}
			if got := cluster.observations.Load(); got != views {
				t.Errorf("%s: %d views have taken %d observations", name, views, got)
			}
			time.Sleep(time.Minute)
			if cluster.observations.Load() == views {
				t.Errorf("nobody observes the cluster after %s", name)
			}
		})
	}
}

func TestNodeThatWasUnsealedInTheBackgroundDoesNotEndTheWaitAsSealed(t *testing.T) {
	u := newUp(t, "alice")
	must.Get(u.unsealer.remember(viewOf("active", "standby", "standby"), nil))
	if len(u.unsettled(viewOf("active", "standby", "sealed"), skips{})) == 0 {
		t.Error("the wait ends with the older view")
	}
}
