package vault

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

const (
	standbyHealth = `{"initialized":true,"sealed":false,"standby":true,"performance_standby":false,"replication_performance_mode":"disabled",
		"replication_dr_mode":"secondary","server_time_utc":1766218000,"version":"1.21.1","cluster_name":"c","cluster_id":"7b0d7b1a","removed_from_cluster":false,
		"ha_connection_healthy":true}`
	sealStatus     = `{"type":"transit","initialized":true,"sealed":true,"t":3,"n":5,"progress":0,"version":"1.21.1","removed_from_cluster":true}`
	leader         = `{"ha_enabled":true,"is_self":true,"active_time":"2026-11-22T09:00:00Z","leader_address":"https://a:8200","leader_cluster_address":"https://a:8201"}`
	configuration  = `{"data":{"config":{"servers":[{"node_id":"a","address":"10.0.0.1:8201","leader":true,"voter":true}]}}}`
	autopilotState = `{"data":{"healthy":true,"failure_tolerance":1,"leader":"a","voters":["a","b","c"],"servers":{"a":{"id":"a","healthy":true},"b":{"id":"b","healthy":false}}}}`
)

// HashiCorp's client sends the same requests and reads the same from the responses.
func TestAsTheLibrary(t *testing.T) {
	bodies := map[string]string{"sys/health": standbyHealth, "sys/seal-status": sealStatus, "sys/leader": leader, "sys/storage/raft/autopilot/state": autopilotState}
	var requests []string
	client := serve(t, func(w http.ResponseWriter, r *http.Request) {
		requests = append(requests, r.Method+" "+r.URL.Path+" "+r.Header.Get("X-Vault-Request"))
		_, _ = io.WriteString(w, bodies[strings.TrimPrefix(r.URL.Path, "/v1/")])
	})
	library, err := api.NewClient(&api.Config{Address: client.address, HttpClient: client.http})
	if err != nil {
		t.Fatal(err)
	}
	ctx := t.Context()
	for name, c := range map[string]struct{ ours, theirs func() (any, error) }{
		"health":      {func() (any, error) { return client.Health(ctx) }, func() (any, error) { return library.Sys().HealthWithContext(ctx) }},
		"seal-status": {func() (any, error) { return client.SealStatus(ctx) }, func() (any, error) { return library.Sys().SealStatusWithContext(ctx) }},
		"leader":      {func() (any, error) { return client.Leader(ctx) }, func() (any, error) { return library.Sys().LeaderWithContext(ctx) }},
	} {
		requests = nil
		ours, err := c.ours()
		theirs, err2 := c.theirs()
		if err != nil || err2 != nil {
			t.Fatal(name, err, err2)
		}
		if len(requests) != 2 || requests[0] != requests[1] {
			t.Errorf("%s: requests %q", name, requests)
		}
		want := fields(t, theirs)
		for field, value := range fields(t, ours) {
			if !reflect.DeepEqual(value, want[field]) {
				t.Errorf("%s: %s is %v, the library reads %v", name, field, value, want[field])
			}
		}
	}
	ours, err := client.AutopilotState(ctx, nil)
	theirs, err2 := library.Sys().RaftAutopilotStateWithContext(ctx)
	if err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	if ours.FailureTolerance != theirs.FailureTolerance || ours.Healthy != theirs.Healthy || !reflect.DeepEqual(ours.Voters, theirs.Voters) || len(ours.Servers) != len(theirs.Servers) ||
		ours.Servers["a"].Healthy != theirs.Servers["a"].Healthy || ours.Servers["b"].Healthy != theirs.Servers["b"].Healthy {
		t.Errorf("autopilot: %+v, the library reads %+v", ours, theirs)
	}
}

func fields(t *testing.T, v any) map[string]any {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	var out map[string]any
	if err := json.Unmarshal(b, &out); err != nil {
		t.Fatal(err)
	}
	return out
}

// A proxy's page or half a response must not look like a healthy active node, or like a cluster without members.
func TestIncompleteResponses(t *testing.T) {
	var body string
	client := serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) })
	for name, c := range map[string]struct {
		request func(context.Context) (any, error)
		bodies  []string
	}{
		"health": {func(ctx context.Context) (any, error) { return client.Health(ctx) },
			[]string{"", "ok", "null", "[]", "{}", `{"initialized":true,"sealed":false}`, `{"initialized":"true","sealed":false,"standby":false}`, `{"initialized":true,"sealed":false,"standby":false,"version":1}`}},
		"configuration": {func(ctx context.Context) (any, error) { return client.RaftConfiguration(ctx, nil) },
			[]string{"", "null", "{}", `{"data":{"config":{"servers":[]}}}`, `{"data":{"config":{"servers":[{"node_id":"a"}]}}}`, `{"data":{"config":{"servers":[{"address":"a:1"}]}}}`}},
		"autopilot": {func(ctx context.Context) (any, error) { return client.AutopilotState(ctx, nil) },
			[]string{"", "null", "{}", `{"data":{"healthy":true}}`, `{"data":{"failure_tolerance":"many"}}`}},
	} {
		for _, body = range c.bodies {
			if got, err := c.request(t.Context()); err == nil || !reflect.ValueOf(got).IsZero() {
				t.Errorf("%s: %q is accepted: %+v, %v", name, body, got, err)
			}
		}
	}
	body = configuration
	if got, err := client.RaftConfiguration(t.Context(), nil); err != nil || !reflect.DeepEqual(got, []RaftServer{{"a", "10.0.0.1:8201", true, true}}) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestAStandbyIsConnectedOnlyAfterTheActiveNodeHasAnswered(t *testing.T) {
	var body string
	client := serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) })
	for mode, want := range map[string]bool{"unknown": false, "disabled": true, "secondary": true} {
		body = strings.Replace(standbyHealth, "secondary", mode, 1)
		h, err := client.Health(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if *h.HAConnectionHealthy != want {
			t.Errorf("with the replication mode %q, the standby is connected: %t", mode, !want)
		}
	}
}

func FuzzResponses(f *testing.F) {
	for _, b := range []string{standbyHealth, sealStatus, leader, configuration, autopilotState, `{"errors":["1 error occurred:\n\t* permission denied\n\n"]}`, "null"} {
		f.Add([]byte(b))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if text := parseErrors(b); strings.ContainsAny(text, "\n\r") {
			t.Errorf("%q has several lines", text)
		}
		_ = json.Unmarshal(b, &Health{})
		var r raftConfiguration
		if json.Unmarshal(b, &r) == nil {
			for _, s := range r.servers {
				if s.ID == "" || s.Address == "" {
					t.Errorf("%+v", r.servers)
				}
			}
		}
	})
}

func BenchmarkGrowthOfMembers(b *testing.B) {
	benchtest.Growth(b, "decode a list of %d members", 7, func(b *testing.B, size int) func() {
		var servers []string
		for i := range size {
			servers = append(servers, fmt.Sprintf(`{"node_id":"node-%d","address":"10.0.0.%d:8201","leader":false,"voter":true,"protocol_version":"3"}`, i, i))
		}
		body := []byte(`{"data":{"config":{"servers":[` + strings.Join(servers, ",") + `]}}}`)
		return func() {
			var r raftConfiguration
			if err := json.Unmarshal(body, &r); err != nil {
				b.Fatal(err)
			}
		}
	})
}
