package cluster

import (
	"crypto/tls"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const membersPath = "sys/storage/raft/configuration"

func onlyMember(id string) object {
	return object{"data": object{"config": object{"servers": []object{{"node_id": id, "address": "10.0.0.2:8201", "voter": true}}}}}
}

func loggedIn() object { return object{"auth": object{"client_token": "hvs.agent"}} }

// late returns an answer that always takes some time.
func late(delay time.Duration, answer object) func() object {
	return func() object {
		time.Sleep(delay)
		return answer
	}
}

// returning returns a member whose server is down, and the node b, which was recovered without it.
func returning(t *testing.T) (*Joiner, *fake) {
	own, recovered, id := pair(t)
	own.answers["sys/health"] = http.StatusBadGateway
	recovered.answers["sys/health"] = healthOf("ours")
	recovered.answers["auth/cert/login"] = loggedIn()
	recovered.answers[membersPath] = onlyMember("b")
	recovered.answers["sys/storage/raft/autopilot/state"] = threeAlive()
	j := joinerOf(t, own, id, func(o *Options) {
		o.Session = NewSession(reference.Secret{}, func() *node.Auth { return &node.Auth{Mount: "cert"} }, nil)
		o.Certificate = func() (*tls.Certificate, error) { return &tls.Certificate{}, nil }
	})
	j.markMember(serverState{clusterID: "ours"})
	return j, recovered
}

func TestReturningMemberLearnsFromTheActiveNodeThatItWasLeftOut(t *testing.T) {
	t.Parallel()
	for name, answers := range map[string]object{
		"it answers at once":        {},
		"the login takes long":      {"auth/cert/login": late(queryTimeout+time.Second, loggedIn())},
		"autopilot has not started": {"sys/storage/raft/autopilot/state": "autopilot is not running"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j, recovered := returning(t)
			maps.Copy(recovered.answers, answers)

			ids, err := j.WentOnWithout(t.Context(), nil)
			if err != nil || !slices.Equal(ids, []string{"b"}) {
				t.Errorf("got %q and %v, want the member b", ids, err)
			}
		})
	}
}

// After a power cut, every member starts beside servers that are sealed, and none may wait for the others.
func TestReturningMemberAsksOnceIfTheAnswerIsClear(t *testing.T) {
	for name, answers := range map[string]object{
		"it is listed":              {membersPath: onlyMember("node-1")},
		"the other node is sealed":  {"sys/health": fakeHealth(true, true)},
		"another cluster is active": {"sys/health": fakeHealth(true, false)},
	} {
		t.Run(name, func(t *testing.T) {
			j, other := returning(t)
			maps.Copy(other.answers, answers)

			ids, err := j.WentOnWithout(t.Context(), nil)
			if asked := other.count("sys/health"); ids != nil || err != nil || asked != 1 {
				t.Errorf("got %q and %v after %d requests", ids, err, asked)
			}
		})
	}
}

func TestReturningMemberReportsThatItMayNotAsk(t *testing.T) {
	for path, want := range map[string]string{"auth/cert/login": "cannot log in", membersPath: "cannot list the members"} {
		j, other := returning(t)
		other.answer(path, http.StatusForbidden)

		ids, err := j.WentOnWithout(t.Context(), nil)
		if ids != nil || err == nil || !strings.Contains(hints.Render(err), want) || other.count(path) != 1 {
			t.Errorf("got %q and %v after %d requests, want %q", ids, err, other.count(path), want)
		}
	}
}

// frozenServer returns a server whose kernel accepts connections, and that never answers.
func frozenServer(t *testing.T) node.Leader {
	listener := must.Get(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { listener.Close() })
	return node.Leader{Address: "https://" + listener.Addr().String()}
}

// A recovery beside an active node that it has missed would make a second cluster.
func TestSearchFindsAnActiveNodeThatAnswersLate(t *testing.T) {
	t.Parallel()
	j, busy := returning(t)
	busy.answer("sys/health", late(searchTimeout+100*time.Millisecond, healthOf("ours")))

	if active, _ := j.ActiveNode(t.Context(), nil); active == "" {
		t.Error("the search has found no active node")
	}
}

func TestSearchSeesAnElectionThatEndsWhileItWaitsForAFrozenServer(t *testing.T) {
	t.Parallel()
	j, elected := returning(t)
	j.Identity.Join.Leaders = append(j.Identity.Join.Leaders, frozenServer(t))
	elected.answer("sys/leader", []any{object{}, elected.answers["sys/leader"]})

	if active, _ := j.ActiveNode(t.Context(), nil); active == "" {
		t.Error("the search has found no active node")
	}
}

// A recovery refuses to leave out a member that runs, because it may wake up and overwrite the recovered node.
func TestSearchCountsAFrozenMemberAsRunning(t *testing.T) {
	t.Parallel()
	j, _ := returning(t)
	j.Identity.Join.Leaders = nil
	j.Identity.APIAddr = frozenServer(t).Address // The members' APIs have this port.
	const frozen, off = "127.0.0.1:8201", "127.0.0.2:8201"

	active, running := j.ActiveNode(t.Context(), []string{frozen, off})
	if active != "" || !slices.Equal(running, []string{frozen}) {
		t.Errorf("got the active node %q and the running members %q", active, running)
	}
}
