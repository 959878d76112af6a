package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

func (j *Joiner) isRetired(t *testing.T) bool {
	t.Helper()
	retired, err := j.marks.read(retiredMark)
	if err != nil {
		t.Fatal(err)
	}
	return retired != nil
}

func TestTerminationOfANodeThatDoesNotServe(t *testing.T) {
	const down = http.StatusInternalServerError
	for name, c := range map[string]struct {
		health                 any
		member, alone, unnamed bool // it was a member; no other node is active; node.hcl has no join block
		joining                bool // it has asked to join, or has been restored
		held, retired          bool
		delayUseless           bool
	}{
		"never initialised":                      {health: fakeHealth(false, true), alone: true, retired: true},
		"never initialised, beside a cluster":    {health: fakeHealth(false, true), retired: true},
		"never started":                          {health: down, alone: true, retired: true},
		"down, and may have been a member":       {health: down, unnamed: true, held: true},
		"down, and no other node is active":      {health: down, member: true, alone: true, held: true},
		"sealed, and no other node is active":    {health: fakeHealth(true, true), alone: true, held: true},
		"sealed, and its peer cannot be removed": {health: fakeHealth(true, true), member: true, held: true, delayUseless: true},
		"wiped, and its peer cannot be removed":  {health: fakeHealth(false, true), member: true, held: true, delayUseless: true},
		"wiped, and no other node is active":     {health: fakeHealth(false, true), member: true, alone: true, held: true},
		"down since it was restored":             {health: down, joining: true, alone: true, held: true},
	} {
		t.Run(name, func(t *testing.T) {
			own, leader, id := pair(t)
			own.answers["sys/health"] = c.health
			if c.alone {
				leader.answers["sys/health"] = fakeHealth(true, true)
			}
			if c.unnamed {
				id.Join.Leaders = nil
			}
			j := joinerOf(t, own, id, func(o *Options) {
				o.Session, o.Limits.Listed = NewSession(reference.NewSecret([]byte("hvs.agent")), nil, nil), time.Millisecond
				o.Founding = nil
			})
			if c.member {
				j.markMember(serverState{})
			}
			if c.joining {
				if err := ExpectCluster(j.StateDir, id.NodeID, "c1"); err != nil {
					t.Fatal(err)
				}
			}
			err := j.RetireForTermination(t.Context(), now(func(string) {}))
			if (err != nil) != c.held || j.isRetired(t) != c.retired || errors.Is(err, lifecycle.ErrDelayUseless) != c.delayUseless {
				t.Errorf("got %v and retired %t, want held %t and retired %t", err, j.isRetired(t), c.held, c.retired)
			}
		})
	}
}

// sealedMember returns the joiner of a member whose server is sealed.
func sealedMember(t *testing.T, own *fake, id node.Identity) *Joiner {
	own.answers["sys/health"] = fakeHealth(true, true)
	j := joinerOf(t, own, id, func(o *Options) {
		o.Session = NewSession(reference.NewSecret([]byte("hvs.agent")), nil, nil)
		o.Limits.Listed = 3 * time.Second
	})
	j.markMember(serverState{})
	return j
}

func TestTerminationHoldsAMachineWhoseServerHasComeBack(t *testing.T) {
	own, leader, id := pair(t)
	j := sealedMember(t, own, id)
	own.answers["sys/leader"] = object{"is_self": true}
	leader.after["sys/storage/raft/configuration"] = func() { own.answer("sys/health", fakeHealth(true, false)) }

	err := j.RetireForTermination(t.Context(), now(func(string) {}))
	if err == nil {
		t.Error("the cloud may terminate the active node, which is still a member")
	}
}

// waysOfASealedNode returns the ways in which a node leaves through another server.
func waysOfASealedNode(t *testing.T) map[string]func(*Joiner) error {
	how := Retirement{Wait: 3 * time.Second, Done: func(string) {}}
	return map[string]func(*Joiner) error{
		"termination": func(j *Joiner) error { return j.RetireForTermination(t.Context(), how) },
		"reset":       func(j *Joiner) error { return j.Quit(t.Context(), nil, how) },
	}
}

func TestSealedNodeLeavesThroughTheNextActiveNode(t *testing.T) {
	for name, leave := range waysOfASealedNode(t) {
		t.Run(name, func(t *testing.T) {
			own, first, id := pair(t)
			_, next, other := pair(t)
			id.CA += other.CA
			id.Join.Leaders = append(id.Join.Leaders, other.Join.Leaders...)
			next.answers["sys/health"] = fakeHealth(true, true)
			next.answers["sys/storage/raft/autopilot/state"] = threeAlive()
			others := []object{{"node_id": "b", "address": "10.0.0.2:8201"}}
			next.answers["sys/storage/raft/configuration"] = object{"data": object{"config": object{"servers": others}}}
			first.after["sys/storage/raft/configuration"] = func() {
				first.answers["sys/health"] = http.StatusBadGateway
				next.answer("sys/health", fakeHealth(true, false))
			}

			err := leave(sealedMember(t, own, id))
			if asked := next.count("sys/storage/raft/configuration"); err != nil || asked != 1 {
				t.Errorf("got %v after %d requests to the next active node", err, asked)
			}
		})
	}
}

// A cluster of three with a dead member tolerates no failure, and the removal of that member is the repair.
func TestDeadMemberOfThreeCanLeave(t *testing.T) {
	for name, leave := range waysOfASealedNode(t) {
		t.Run(name, func(t *testing.T) {
			own, leader, id := pair(t)
			alive := threeAlive()
			leader.answers["sys/storage/raft/autopilot/state"] = func() object {
				servers := alive()["data"].(object)["servers"].(object)
				servers["node-1"] = object{"healthy": false, "last_contact": "1m"}
				return object{"data": object{"failure_tolerance": 0, "servers": servers}}
			}
			leader.answers["sys/storage/raft/configuration"] = voters("node-1", "b", "c")
			leader.answers[quorum.LockPath] = object{"data": object{"version": 1, "metadata": object{"version": 1}}}
			leader.answers["sys/storage/raft/remove-peer"] = object{}

			err := leave(sealedMember(t, own, id))

			if removals := leader.count("sys/storage/raft/remove-peer"); err != nil || removals != 1 {
				t.Errorf("got %v after %d removals", err, removals)
			}
		})
	}
}

func TestVoterThatHasMissedARestoreLeavesOnlyAClusterThatListsIt(t *testing.T) {
	for name, leave := range waysOfASealedNode(t) {
		for _, member := range []string{"node-1", "stranger"} {
			t.Run(name+" beside "+member, func(t *testing.T) {
				own, leader, id := pair(t)
				leader.answers["sys/health"] = healthOf("restored")
				leader.answers["sys/storage/raft/autopilot/state"] = threeAlive()
				leader.answers["sys/storage/raft/configuration"] = voters(member, "b", "c")
				leader.answers[quorum.LockPath] = object{"data": object{"version": 1, "metadata": object{"version": 1}}}
				leader.answers["sys/storage/raft/remove-peer"] = object{}
				j := sealedMember(t, own, id)
				j.markMember(serverState{clusterID: "ours"})
				leader.answers["auth/cert/login"] = loggedIn()
				j.Session = NewSession(reference.Secret{}, func() *node.Auth { return &node.Auth{Mount: "cert"} }, nil)
				j.Certificate = func() (*tls.Certificate, error) { return &tls.Certificate{}, nil }

				err := leave(j)

				isListed := member == id.NodeID
				if removals := leader.count("sys/storage/raft/remove-peer"); (err == nil) != isListed || (removals == 1) != isListed {
					t.Errorf("got %v after %d removals", err, removals)
				}
				if !isListed && j.Session.HasToken() {
					t.Error("the agent has taken the token of a foreign cluster for its own")
				}
			})
		}
	}
}

func TestRemovalThatAHungServerDoesNotConfirmIsNotCalledRefused(t *testing.T) {
	t.Parallel()
	own, leader, id := pair(t)
	leader.answers["sys/health"] = http.StatusBadGateway // The unit that runs at a shutdown reaches no other server.
	j := sealedMember(t, own, id)
	own.answers["sys/health"] = fakeHealth(true, false)
	own.answers["sys/leader"] = object{"leader_address": leader.url}
	own.answers["sys/storage/raft/autopilot/state"] = threeAlive()
	own.answers["sys/storage/raft/configuration"] = voters("node-1", "b", "c")
	own.answers[quorum.LockPath] = object{"data": object{"version": 1, "metadata": object{"version": 1}}}
	own.answers["sys/storage/raft/remove-peer"] = http.StatusBadGateway
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	own.after["sys/storage/raft/remove-peer"] = func() {
		own.answers["sys/health"] = http.StatusBadGateway
		giveUp()
	}

	err := j.Retire(ctx, now(func(string) {}))

	if !errors.Is(err, ErrRemovalUnconfirmed) || j.isRetired(t) {
		t.Errorf("got %v, and retired %t", err, j.isRetired(t))
	}
}

func TestNodeThatIsRetiredDuringAPassDoesNotJoin(t *testing.T) {
	own, leader, id := pair(t)
	j := joinerOf(t, own, id)
	leader.after["sys/health"] = func() { _ = j.markRetired(func(string) {}, "terminated") }
	expectRefusal(t, j.Once(t.Context()), ByJoin, true, "was retired")
	if own.count("sys/storage/raft/join") != 0 {
		t.Error("the server was asked to join")
	}
}

// With ErrAlone, a reset with --abandon destroys the data of a node that is still a voter.
func TestNodeThatHasSeenAnActiveNodeIsNotAloneDuringAnElection(t *testing.T) {
	own, leader, id := pair(t)
	leader.after["sys/storage/raft/configuration"] = func() { leader.answers["sys/health"] = http.StatusBadGateway }

	err := sealedMember(t, own, id).Quit(t.Context(), nil, Retirement{Wait: time.Second, Done: func(string) {}})
	if err == nil || errors.Is(err, ErrAlone) {
		t.Errorf("got %v", err)
	}
}
