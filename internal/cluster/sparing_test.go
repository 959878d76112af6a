package cluster

import (
	"net/http"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// sessionAt returns a session that logs in at a fake server, and a function that keeps it as the agent does, every ten seconds.
func sessionAt(t *testing.T, answers object) (*Session, *fake, func(time.Duration)) {
	ca := certtest.NewCA(t, certtest.Today())
	f := newFake(t, ca, answers)
	client := candidate{f.url, "127.0.0.1", string(ca.PEM)}.client(nil)
	s := NewSession(reference.Secret{}, func() *node.Auth { return &node.Auth{Method: "cert", Mount: "cert", Role: "strongroom-node"} }, nil)
	now := time.Now()
	s.Now = func() time.Time { return now }
	return s, f, func(d time.Duration) {
		for end := now.Add(d); now.Before(end); now = now.Add(10 * time.Second) {
			_ = s.Keep(t.Context(), client)
		}
	}
}

func tokenFor(name string, seconds int) object {
	return object{"auth": object{"client_token": name, "lease_duration": seconds, "renewable": true}}
}

func TestRefusedLoginIsRepeatedLessAndLess(t *testing.T) {
	s, f, keep := sessionAt(t, object{"auth/cert/login": http.StatusBadRequest})
	keep(time.Hour)
	if n := f.count("auth/cert/login"); n < 12 || n > 25 {
		t.Errorf("%d logins in an hour", n)
	}
	f.answers["auth/cert/login"] = tokenFor("hvs.first", 3600)
	if keep(longestInterval + 10*time.Second); !s.HasToken() {
		t.Error("the session has given up")
	}
}

func TestTokenIsReplacedBeforeItsMaximumTTL(t *testing.T) {
	s, _, keep := sessionAt(t, object{"auth/cert/login": []any{tokenFor("hvs.first", 3600), tokenFor("hvs.second", 3600)},
		"auth/token/renew-self": tokenFor("hvs.first", 2400)})
	if keep(46 * time.Minute); string(s.Reveal()) != "hvs.second" {
		t.Errorf("the token is %s", s.Reveal())
	}
}

// The server refuses a renewal with 403 if the token is revoked, and with 500 if the role's policies or the node's key have changed.
func TestTokenThatCannotBeRenewedIsReplaced(t *testing.T) {
	for status, want := range map[int]string{
		http.StatusForbidden:           "hvs.second",
		http.StatusInternalServerError: "hvs.second",
		http.StatusServiceUnavailable:  "hvs.first",
	} {
		s, _, keep := sessionAt(t, object{
			"auth/cert/login":       []any{tokenFor("hvs.first", 3600), tokenFor("hvs.second", 3600)},
			"auth/token/renew-self": status,
		})
		keep(time.Minute)
		s.RenewSoon()
		keep(time.Second)
		if got := string(s.Reveal()); got != want {
			t.Errorf("after status %d the token is %s, want %s", status, got, want)
		}
	}
}

// Callers report the failure of a login only if there is no token.
func TestOnlyARevokedTokenIsDroppedWhenTheLoginFails(t *testing.T) {
	for status, keeps := range map[int]bool{http.StatusForbidden: false, http.StatusInternalServerError: true} {
		s, _, keep := sessionAt(t, object{
			"auth/cert/login":       []any{tokenFor("hvs.first", 3600), http.StatusBadRequest},
			"auth/token/renew-self": status,
		})
		keep(time.Minute)
		s.RenewSoon()
		keep(time.Second)
		if s.HasToken() != keeps {
			t.Errorf("after status %d, HasToken is %t", status, s.HasToken())
		}
	}
}

func TestLastingNonVoterAsksOnceAMinute(t *testing.T) {
	own, id := openBaoStandby(t)
	own.answers["sys/storage/raft/configuration"] = object{"data": object{"config": object{"servers": []object{{"node_id": "node-1", "address": "10.0.0.1:8201"}}}}}
	j := joinerOf(t, own, id, withAgentToken)
	j.vote.since = time.Now().Add(-time.Hour)
	if err := j.Once(t.Context()); err == nil {
		t.Error("a non-voter is ready")
	}
	if n := own.count("sys/storage/raft/configuration"); n != 1 {
		t.Errorf("the members were listed %d times", n)
	}
}

func TestOpenBaoStandbyAsksOnlyWhenItsLogLeavesADoubt(t *testing.T) {
	const path = "sys/storage/raft/autopilot/state"
	own, id := openBaoStandby(t)
	own.answers[path] = autopilotOf("node-1", "node-2")
	j := joinerOf(t, own, id, withAgentToken)
	leader := own.answers["sys/leader"].(object)
	var log followedLog
	look := func(index int) error {
		leader["raft_committed_index"] = index
		state, err := readState(t.Context(), j.server)
		if err != nil {
			t.Fatal(err)
		}
		return j.stillInContact(t.Context(), state, &log)
	}
	for _, index := range []int{7, 7, 7, 8, 20, 31} {
		if err := look(index); err != nil {
			t.Fatal(err)
		}
	}
	if n := own.count(path); n != 1 {
		t.Errorf("an idle and then busy standby asked %d times", n)
	}
	own.answers[path] = autopilotOf("node-2")
	_ = look(32) // the removal is the last entry that it receives
	if first, second := look(32), look(32); first == nil || second == nil {
		t.Error("the removal is not noticed, or not at each look")
	}
	own.answers[path] = autopilotOf("node-1", "node-2")
	if err := look(32); err != nil {
		t.Fatal(err)
	}
	own.answers[path], leader["leader_cluster_address"] = http.StatusServiceUnavailable, "https://127.0.0.9:1"
	if look(32) == nil {
		t.Error("an idle standby does not notice that it is cut off")
	}
}
