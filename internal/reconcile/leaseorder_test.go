package reconcile

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// admitted is a person whose login leads to a server.
type admitted struct {
	clusterdir.Access
	address string
}

func (a admitted) Login(context.Context, clusterdir.View, string) (*clusterdir.Login, error) {
	server, _, err := vaultclient.Connection{Address: a.address, Transport: &http.Transport{}}.Open()
	if err != nil {
		return nil, err
	}
	return &clusterdir.Login{Client: vaultclient.NewClient(server, vaultclient.Options{Timeout: time.Minute}), Close: func() {}}, nil
}

func TestPlanUsesNoViewFromBeforeTheLeaseWasRead(t *testing.T) {
	var otherRunHasEnded atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/"+leasePath {
			otherRunHasEnded.Store(true)
		}
		fmt.Fprint(w, "{}")
	}))
	defer server.Close()
	observe := func(context.Context) (clusterdir.View, error) {
		if otherRunHasEnded.Load() {
			return viewOf("active", "standby", "standby"), nil
		}
		return viewOf("active", "standby", silent), nil
	}
	u := newUp(t, "bob")
	u.Access = admitted{u.Access, server.URL}
	first := observedState{view: must.Get(observe(t.Context()))}
	v := must.Get(u.compareAfterLease(t.Context(), first, observe, findsNoDifference)).view
	if serving := len(v.Select(clusterdir.Node.Serves)); serving != 3 {
		t.Errorf("the plan sees %d of 3 nodes serve", serving)
	}
}

func findsNoDifference(_ context.Context, f observedState) (observedState, error) { return f, nil }

func TestNodesAreAskedAgainOnlyForAPlanThatIsCarriedOut(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }))
	defer server.Close()
	otherSeal := observedState{due: comparison.Result{Signatures: []string{"Sign"}}, record: clusterdir.Record{Seal: "other"}}
	for name, c := range map[string]struct {
		thirdNode          string
		dryRun, update     bool
		found              observedState
		views, comparisons int
	}{
		"idle":           {thirdNode: "standby", views: 1, comparisons: 1},
		"a dry run":      {thirdNode: "sealed", dryRun: true, views: 1, comparisons: 1},
		"a sealed node":  {thirdNode: "sealed", views: 2, comparisons: 1},
		"a due backup":   {thirdNode: "standby", found: observedState{backups: named("Take")}, views: 2, comparisons: 2},
		"a blocked plan": {thirdNode: "standby", found: otherSeal, views: 2, comparisons: 2},
		"an update":      {thirdNode: "standby", update: true, views: 2, comparisons: 1},
	} {
		u := newUp(t, "bob")
		u.Access = admitted{u.Access, server.URL}
		u.DryRun = c.dryRun
		u.Options.Update = c.update
		var views, comparisons int
		observe := func(context.Context) (clusterdir.View, error) {
			views++
			return u.unsealer.remember(viewOf("active", "standby", c.thirdNode), nil)
		}
		compare := func(_ context.Context, f observedState) (observedState, error) {
			comparisons++
			c.found.view = f.view
			return c.found, nil
		}
		first := observedState{view: must.Get(observe(t.Context()))}
		must.Get(u.compareAfterLease(t.Context(), first, observe, compare))
		if views != c.views || comparisons != c.comparisons {
			t.Errorf("%s: got %d views and %d comparisons, want %d and %d", name, views, comparisons, c.views, c.comparisons)
		}
	}
}

// A run that replaces a machine, or finishes an upgrade, changes the cluster without a new revision.
func TestPlanIsRefusedAfterAnotherRunWithTheSameDirectory(t *testing.T) {
	withTwoCopies(t, func(t *testing.T, c *quorumtest.Cluster, alice, bob *up) {
		bob.open(t, c)
		defer bob.closeLease()
		time.Sleep(time.Minute)
		must.NoError(t, alice.apply(t, c, "packages"))
		requireError(t, bob.claim(t.Context()), "since the plan was made")
	})
}

func TestPlanFromTheMiddleOfAnotherRunIsRefused(t *testing.T) {
	withTwoCopies(t, func(t *testing.T, c *quorumtest.Cluster, alice, bob *up) {
		alice.open(t, c)
		must.NoError(t, alice.claim(t.Context()))
		bob.open(t, c)
		defer bob.closeLease()
		time.Sleep(time.Minute)
		alice.closeLease()
		requireError(t, bob.claim(t.Context()), "since the plan was made")
	})
}
