package cluster

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cluster/failover"
)

func withDefaultImage(o *Options) {
	withAgentToken(o)
	o.Abilities = func() failover.Node {
		return failover.Node{Server: server.Products[0], Leases: failover.LeaseTimes{Default: 3600, Max: 86400}}
	}
}

func auditFile(path string) object {
	return object{"data": object{"file/": object{"type": "file", "options": object{"file_path": path}}}}
}

var longLeases = object{"data": object{"config": object{"default_lease_ttl": 3600, "max_lease_ttl": 2764800}}}

func TestOnlyAFatalObstacleKeepsANodeFromJoining(t *testing.T) {
	socket := object{"type": "socket", "options": object{"address": "receiver.example:601"}}
	lost := object{"type": "file", "options": object{"file_path": "/srv/audit.log"}}
	audit := func(devices object) object { return object{"sys/audit": object{"data": devices}} }
	for name, c := range map[string]struct {
		answers   object
		tolerate  []string
		joins     bool
		obstacles int
	}{
		"a receiver that is down":     {audit(object{"socket/": socket, "syslog/": object{"type": "syslog"}}), nil, true, 1},
		"shorter lease times":         {object{"sys/internal/ui/mounts/sys": longLeases}, nil, true, 1},
		"a cluster that does not say": {object{"sys/audit": http.StatusInternalServerError}, nil, true, 0},
		"no usable audit device":      {audit(object{"file/": lost}), nil, false, 1},
		"neither file nor socket":     {audit(object{"file/": lost, "socket/": socket}), nil, false, 2},
		"another kind is tolerated":   {audit(object{"file/": lost}), []string{"leases"}, false, 1},
		"its kind is tolerated":       {audit(object{"file/": lost}), []string{"audit"}, true, 0},
	} {
		own, leader, id := pair(t)
		maps.Copy(leader.answers, c.answers)
		id.Join.Tolerate = c.tolerate
		j := joinerOf(t, own, id, withDefaultImage)
		abilities := j.Abilities()
		abilities.Connect = func(context.Context, string, string) error { return syscall.ECONNREFUSED }
		j.Abilities = func() failover.Node { return abilities }
		_ = j.Once(t.Context()) // the fake never joins
		s := j.Status()
		joined := own.count("sys/storage/raft/join") > 0
		if joined != c.joins || (s.State == Unfit) == c.joins || len(s.Obstacles) != c.obstacles {
			t.Errorf("%s: joined %t, %+v", name, joined, s)
		}
		if name == "a cluster that does not say" && !slices.Equal(s.Unchecked, failover.Kinds) {
			t.Errorf("%s: only %v is reported as unchecked", name, s.Unchecked)
		}
	}
}

func TestOnlyAStandbyThatWouldCertainlyFailIsNotReady(t *testing.T) {
	for name, c := range map[string]struct {
		active    bool
		answers   object
		want      State
		obstacles int
	}{
		"no usable audit device": {false, object{"sys/audit": auditFile("/srv/audit.log")}, Unfit, 1},
		"the active node":        {true, object{"sys/audit": auditFile("/srv/audit.log")}, Ready, 1},
		"a usable audit device":  {false, object{"sys/audit": auditFile("/var/log/vault/audit.log")}, Ready, 0},
		"shorter lease times":    {false, object{"sys/internal/ui/mounts/sys": longLeases}, Ready, 1},
		"no permission":          {false, object{"sys/audit": http.StatusForbidden}, Ready, 0},
		"a rate limit":           {false, object{"sys/audit": http.StatusTooManyRequests}, Ready, 0},
	} {
		own, _, id := pair(t)
		health := fakeHealth(true, false)
		health["standby"], health["ha_connection_healthy"] = !c.active, true
		own.answers = c.answers
		own.answers["sys/health"], own.answers["sys/seal-status"] = health, object{"type": "transit"}
		own.answers["sys/leader"] = object{"is_self": c.active, "leader_address": "https://10.0.0.2:8200"}
		own.answers["sys/storage/raft/configuration"] = http.StatusForbidden
		j := joinerOf(t, own, id, withDefaultImage)
		_ = j.Once(t.Context()) // the status contains the error
		s := j.Status()
		if s.State != c.want || len(s.Obstacles) != c.obstacles || name == "no permission" && !slices.Contains(s.Unchecked, failover.Audit) {
			t.Errorf("%s: %+v", name, s)
		}
		if c.want == Unfit {
			own.answers["sys/audit"] = auditFile("stdout")
			if err := j.Once(t.Context()); err != nil || len(j.Status().Obstacles) > 0 {
				t.Errorf("after the remedy: %v, %+v", err, j.Status())
			}
		}
	}
}

func TestServerThatWaitsForTheSealMigrationIsNotStopped(t *testing.T) {
	own, _, id := pair(t)
	own.answers["sys/health"], own.answers["sys/seal-status"] = fakeHealth(true, true), object{"type": "awskms", "migration": true}
	j := joinerOf(t, own, id)
	_ = j.Once(t.Context()) // the status contains the error
	if s := j.Status(); s.State != Unseal || s.SealChange != report.SealChangePending || !strings.Contains(s.Hint, "unseal -migrate") {
		t.Errorf("%+v", s)
	}
	err := j.Withdraw(t.Context(), func(string) {}, func(context.Context) error { return nil })
	if err == nil || !strings.Contains(err.Error(), "the seal is being changed") {
		t.Errorf("the stop on drift ends with %v", err)
	}
}

func TestMemberThatChangesItsSealOrRunsEnterpriseIsNotJoined(t *testing.T) {
	for want, s := range map[string]serverState{
		"is changing its seal": {initialized: true, active: true, migration: true},
		"Vault Enterprise":     {initialized: true, active: true, version: "1.21.1+ent"},
	} {
		if p := s.compare(expectation{version: "1.21.1"}); p == nil || !strings.Contains(p.text, want) {
			t.Errorf("got %+v, want %q", p, want)
		}
	}
}
