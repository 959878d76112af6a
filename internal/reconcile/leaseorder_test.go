package reconcile

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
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
	first := must.Get(observe(t.Context()))
	planFor := func(v clusterdir.View) (*plan, error) { return u.plan(u.plannerFor(v)), nil }
	v := must.Get(u.planAfterLease(t.Context(), first, "", observe, planFor)).view
	if serving := len(v.Select(clusterdir.Node.Serves)); serving != 3 {
		t.Errorf("the plan sees %d of 3 nodes serve", serving)
	}
}

func TestNodesAreAskedAgainOnlyForAPlanThatIsCarriedOut(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }))
	defer server.Close()
	for name, c := range map[string]struct {
		thirdNode          string
		dryRun, update     bool
		found              parts
		views, comparisons int
	}{
		"idle":           {thirdNode: "standby", views: 1, comparisons: 1},
		"a dry run":      {thirdNode: "sealed", dryRun: true, views: 1, comparisons: 1},
		"a sealed node":  {thirdNode: "sealed", views: 2, comparisons: 1},
		"a due backup":   {thirdNode: "standby", found: parts{backups: named("Take")}, views: 2, comparisons: 2},
		"a blocked plan": {thirdNode: "standby", found: parts{machines: MachinePlan{Blocked: errors.New("no BMC")}}, views: 2, comparisons: 2},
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
		planFor := func(v clusterdir.View) (*plan, error) {
			comparisons++
			f := u.plannerFor(v)
			f.parts = c.found
			return u.plan(f), nil
		}
		must.Get(u.planAfterLease(t.Context(), must.Get(observe(t.Context())), "", observe, planFor))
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
