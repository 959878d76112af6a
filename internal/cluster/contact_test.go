package cluster

import (
	"net/http"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// openBaoStandby is a node whose server reports neither its connection nor its removal, as OpenBao's.
func openBaoStandby(t *testing.T) (own *fake, id node.Identity) {
	own, leader, id := pair(t)
	health := fakeHealth(true, false)
	health["standby"], health["version"] = true, "2.6.2"
	own.answers["sys/health"] = health
	own.answers["sys/leader"] = object{"leader_address": leader.url, "leader_cluster_address": leader.answers["sys/leader"].(object)["leader_cluster_address"]}
	own.answers["sys/storage/raft/configuration"] = object{"data": object{"config": object{"servers": []object{{"node_id": "node-1", "address": "10.0.0.1:8201", "voter": true}}}}}
	own.answers["auth/token/renew-self"] = object{"auth": object{"lease_duration": 3600}}
	return own, id
}

func withAgentToken(o *Options) {
	o.Session = NewSession(reference.NewSecret([]byte("hvs.agent")), nil, nil)
}

func autopilotOf(ids ...string) object {
	servers := object{}
	for _, id := range ids {
		servers[id] = object{"healthy": true}
	}
	return object{"data": object{"failure_tolerance": 1, "servers": servers}}
}

// An OpenBao standby that was cut off or removed reports nothing of it: what the active node responds through it decides.
func TestContact(t *testing.T) {
	for name, c := range map[string]struct {
		state any // through the standby
		part  string
	}{
		"forwarded":           {autopilotOf("node-1", "node-2"), ""},
		"redirected":          {http.StatusTemporaryRedirect, "this node has no connection to the active node"},
		"no active node":      {refusal("local node not active but active cluster node not found"), "this node has no connection to the active node"},
		"removed":             {autopilotOf("node-2", "node-3"), "the active node does not list this node (node-1)"},
		"may not read it":     {http.StatusForbidden, ""},
		"over a rate limit":   {http.StatusTooManyRequests, ""},
		"not yet, then there": {[]any{http.StatusServiceUnavailable, autopilotOf("node-1")}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			own, id := openBaoStandby(t)
			own.answers["sys/storage/raft/autopilot/state"] = c.state
			err := joinerOf(t, own, id, withAgentToken).Once(t.Context())
			if c.part == "" && err != nil || c.part != "" && (err == nil || !strings.Contains(hints.Render(err), c.part)) {
				t.Errorf("got %v, want %q", err, c.part)
			}
		})
	}
}

func TestRateLimitDoesNotFailAMember(t *testing.T) {
	own, id := openBaoStandby(t)
	own.answers["sys/storage/raft/configuration"] = http.StatusTooManyRequests
	own.answers["sys/storage/raft/autopilot/state"] = http.StatusTooManyRequests
	if err := joinerOf(t, own, id, withAgentToken).Once(t.Context()); err != nil {
		t.Error(err)
	}
}

// Without a token only the cluster port of the active node can be tried.
func TestContactWithoutToken(t *testing.T) {
	own, id := openBaoStandby(t)
	if err := joinerOf(t, own, id).Once(t.Context()); err != nil {
		t.Error(err)
	}
	own.answers["sys/leader"].(object)["leader_cluster_address"] = "https://127.0.0.9:1"
	err := joinerOf(t, own, id).Once(t.Context())
	if err == nil || !strings.Contains(err.Error(), "cluster port refuses the connection to 127.0.0.9:1") {
		t.Errorf("got %v", err)
	}
}

func TestStandbyThatCannotForwardToANewerReleaseAsksItDirectly(t *testing.T) {
	for name, c := range map[string]struct {
		version               string
		hasPublicAPI, isAsked bool
	}{
		"a newer line":                      {"2.6.6", false, true},
		"its api_addr is not for the nodes": {"2.6.6", true, true},
		"the same line":                     {"2.5.6", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			own, leader, id := pair(t)
			standby := fakeHealth(true, false)
			standby["standby"] = true
			standby["version"] = "2.5.5"
			own.answers["sys/health"] = standby
			own.answers["sys/leader"] = object{"leader_address": leader.url}
			if c.hasPublicAPI {
				own.answers["sys/leader"] = object{"leader_address": "https://127.0.0.1:1", "leader_cluster_address": "https://127.0.0.1:8201"}
				id.APIAddr = strings.Replace(leader.url, "127.0.0.1", "127.0.0.2", 1) // All members have the same port.
			}
			own.answers[quorum.LockPath] = []any{http.StatusTemporaryRedirect, object{}}
			leader.answers["sys/health"].(object)["version"] = c.version
			leader.answers[quorum.LockPath] = object{}
			var lock object
			if err := (activeNode{joinerOf(t, own, id, withAgentToken)}).Read(t.Context(), quorum.LockPath, &lock); err != nil {
				t.Fatal(err)
			}
			if got := leader.count(quorum.LockPath); (got == 1) != c.isAsked {
				t.Errorf("the active node has got %d requests", got)
			}
		})
	}
}
