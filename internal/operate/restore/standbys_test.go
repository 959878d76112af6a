package restore

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
)

// standbyShowing responds with each state once, and then stays with the last.
func standbyShowing(states []vault.Health) http.HandlerFunc {
	var asked atomic.Int32
	return func(w http.ResponseWriter, r *http.Request) {
		member(states[min(int(asked.Add(1)), len(states))-1])(w, r)
	}
}

func TestConfirmsTheRestoreOnTheStandbys(t *testing.T) {
	before := vault.Health{Initialized: true, Standby: true, ClusterID: "ours"}
	after := vault.Health{Initialized: true, Standby: true, ClusterID: "restored"}
	oldKeys := vault.Health{Initialized: true, Standby: true}
	isSealed := vault.Health{Initialized: true, Standby: true, Sealed: true}
	const settle = 300 * time.Millisecond
	for name, c := range map[string]struct {
		states        []vault.Health
		patience      time.Duration
		failure, said string
	}{
		"late":          {[]vault.Health{before, before, before, before, before, before, oldKeys, after}, time.Minute, "", "waiting for the standby"},
		"with old keys": {[]vault.Health{before, oldKeys}, time.Minute, "it cannot decrypt the data", ""},
		"sealed":        {[]vault.Health{before, isSealed}, time.Minute, "it has sealed itself", ""},
		"never":         {[]vault.Health{before}, time.Second, "no result within 1s", ""},
		"out of reach":  {nil, time.Minute, "", "warning: cannot check that the standby https://node-2:8200"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t)
			n.serve(clusterName, leads, balancer)
			if c.states != nil {
				n.serve(clusterName, standbyShowing(c.states), "node-2:8200")
			}
			var said strings.Builder
			r := &run{finder: n.finder(), archive: &archive{}, before: "ours", pace: pace{settle: settle}, out: Result{ClusterID: "restored"},
				Options: Options{Patience: c.patience, Print: func(line string) { fmt.Fprintln(&said, line) }}}
			r.active = must.Get(r.finder.Find(t.Context(), ""))
			defer r.active.Close()

			r.findStandbys(t.Context())
			err := r.confirmStandbys(t.Context())

			if c.failure != "" {
				fails(t, err, "is restored, but not on the standby https://node-2:8200: "+c.failure, "restart all servers")
			} else if err != nil || !strings.Contains(said.String(), c.said) {
				t.Errorf("%v; it said:\n%s", err, &said)
			}
		})
	}
}
