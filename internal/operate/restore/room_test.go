package restore

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// agent reports the free space of a node; a negative one is not reported.
func agent(id string, free float64) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "operator" || password != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		fmt.Fprintf(w, "# TYPE hostcheck_node_info gauge\nhostcheck_node_info{cluster=\"prod\",node_id=%q} 1\n", id)
		if free >= 0 {
			fmt.Fprintf(w, "# TYPE hostcheck_filesystem_avail_bytes gauge\nhostcheck_filesystem_avail_bytes{partition=\"audit\"} 1\n"+
				"hostcheck_filesystem_avail_bytes{partition=\"data\"} %g\n", free)
		}
	}
}

// The active node needs room for the upload and the database, and a standby for the database.
func TestChecksTheRoomOfEveryMember(t *testing.T) {
	const one, two, balanced = "node-1:9810", "node-2:9810", clusterName + ":9810"
	for name, c := range map[string]struct {
		agents        map[string]http.HandlerFunc
		refusal, said string
	}{
		"enough":                     {map[string]http.HandlerFunc{one: agent("one", 4.1e9), two: agent("two", 3.1e9)}, "", "the node two has 3.10 GB free, and needs up to 3.03 GB"},
		"the active node is short":   {map[string]http.HandlerFunc{one: agent("one", 3.1e9)}, "the node one has 3.10 GB free on its data partition, and needs up to 4.03 GB", ""},
		"a standby is short":         {map[string]http.HandlerFunc{one: agent("one", 9e9), two: agent("two", 2e9)}, "the node two has 2.00 GB free", ""},
		"by the operator's address":  {map[string]http.HandlerFunc{balanced: agent("one", 0)}, "the node one has 0 kB free", ""},
		"the agent of another node":  {map[string]http.HandlerFunc{one: agent("other", 0)}, "", "belongs to another node"},
		"an agent without the gauge": {map[string]http.HandlerFunc{one: agent("one", -1)}, "", "the agent does not report free space"},
		"no agent":                   {nil, "", "warning: cannot check that the node one has 4.03 GB free"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t)
			n.serve(clusterName, leads, balancer)
			for address, handler := range c.agents {
				n.serve(clusterName, handler, address)
			}
			var said strings.Builder
			r := &run{finder: n.finder(), archive: &archive{unpacked: 1e9}, Options: Options{Print: func(line string) { fmt.Fprintln(&said, line) },
				Agents: &Agents{Port: 9810, User: "operator", Password: reference.NewSecret([]byte("secret"))}}}
			var err error
			r.active, err = r.finder.Find(t.Context(), "")
			must.NoError(t, err)
			defer r.active.Close()
			if err = r.checkRoom(t.Context(), snapshot.Content{Entries: 1e6}); c.refusal != "" {
				fails(t, err, c.refusal, "--ignore-room")
			} else if err != nil || !strings.Contains(said.String(), c.said) {
				t.Errorf("%v; it said:\n%s", err, &said)
			}
		})
	}
}
