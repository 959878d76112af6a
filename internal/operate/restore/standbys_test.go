package restore

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
)

var (
	withOldData = vault.Health{Initialized: true, Standby: true, ClusterID: "ours"}
	withNewData = vault.Health{Initialized: true, Standby: true, ClusterID: "restored"}
	withOldKeys = vault.Health{Initialized: true, Standby: true}
)

// inTurn returns each value once, and then stays with the last.
func inTurn[T any](values ...T) func() T {
	var asked atomic.Int32
	return func() T { return values[min(int(asked.Add(1)), len(values))-1] }
}

func standbyShowing(states ...vault.Health) http.HandlerFunc {
	next := inTurn(states...)
	return func(w http.ResponseWriter, r *http.Request) { member(next())(w, r) }
}

// leaderListing responds to sys/ha-status with the API addresses of node-1 and, if there are two, of node-2.
func leaderListing(lists ...[]string) http.HandlerFunc {
	next := inTurn(lists...)
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/v1/sys/ha-status" {
			leads(w, r)
			return
		}
		var status vault.HAStatus
		for i, host := range next() {
			status.Nodes = append(status.Nodes, vault.HANode{APIAddress: "https://" + host, ClusterAddress: fmt.Sprintf("https://node-%d:8201", i+1)})
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"data": status})
	}
}

func restoredOver(n *network) *run {
	return &run{finder: n.finder(), archive: &archive{}, before: "ours", out: Result{ClusterID: "restored"},
		pace: pace{settle: 300 * time.Millisecond, announce: 2 * time.Second}, Options: Options{Patience: time.Minute, Print: func(string) {}}}
}

func TestFindsTheStandbysThatCanBeChecked(t *testing.T) {
	alone, both := []string{"node-1:8200"}, []string{"node-1:8200", "node-2:8200"}
	for name, c := range map[string]struct {
		leader  http.HandlerFunc
		warning string
	}{
		"at its own address": {leaderListing(both), ""},
		"just joined":        {leaderListing(alone, alone, both), ""},
		"down":               {leaderListing(alone), "it has not reported"},
		"out of reach":       {leaderListing([]string{"node-1:8200", "hidden:8200"}), "https://hidden:8200"},
		"behind a balancer":  {leaderListing([]string{balancer, balancer}), "it shares the address"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t)
			n.serve(clusterName, c.leader, balancer)
			n.serve(clusterName, follows, "node-2:8200")
			var said string
			r := restoredOver(n)
			r.Print = func(line string) { said += line }
			r.active = must.Get(r.finder.Find(t.Context(), ""))
			defer r.active.Close()

			r.findStandbys(t.Context())

			found := strings.Join(r.standbys, " ")
			if c.warning == "" && (found != "https://node-2:8200" || said != "") {
				t.Errorf("it has found %q, and said %q", found, said)
			}
			if c.warning != "" && (found != "" || !strings.Contains(said, "the standby two takes the backup too: "+c.warning)) {
				t.Errorf("it has found %q, and said %q; want a warning with %q", found, said, c.warning)
			}
		})
	}
}

func TestConfirmsTheRestoreOnTheStandbys(t *testing.T) {
	isSealed := vault.Health{Initialized: true, Standby: true, Sealed: true}
	for name, c := range map[string]struct {
		standby http.HandlerFunc
		failure string
	}{
		"late":          {standbyShowing(withOldData, withOldData, withOldData, withOldData, withOldData, withOldKeys, withNewData), ""},
		"with old keys": {standbyShowing(withOldData, withOldKeys), "cannot decrypt the data"},
		"sealed":        {standbyShowing(withOldData, isSealed), "has sealed itself"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t)
			n.serve(clusterName, c.standby, "node-2:8200")
			r := restoredOver(n)
			r.standbys = []string{"https://node-2:8200"}

			err := r.confirmStandbys(t.Context())

			if c.failure == "" {
				must.NoError(t, err)
				return
			}
			fails(t, err, "is restored, but the standby https://node-2:8200 "+c.failure, RestartAdvice)
		})
	}
}

func TestAnInterruptionNamesOnlyTheStandbyThatIsMissing(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var asked atomic.Int32
	n := newNetwork(t)
	n.serve(clusterName, func(w http.ResponseWriter, r *http.Request) {
		if asked.Add(1) == 20 {
			interrupt()
		}
		follows(w, r)
	}, "node-2:8200")
	n.serve(clusterName, standbyShowing(withNewData), "node-3:8200")
	r := restoredOver(n)
	r.standbys = []string{"https://node-2:8200", "https://node-3:8200"}

	err := r.confirmStandbys(ctx)

	fails(t, err, "the standby https://node-2:8200 has not confirmed it", RestartAdvice)
	if strings.Contains(hints.Render(err), "node-3") {
		t.Errorf("a standby with the new data is named: %v", err)
	}
}
