package cluster

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// seemsRemoved is a member whose server reports that it was removed, and the other member of its join block.
type seemsRemoved struct {
	*Joiner
	own, other *fake
}

// newSeemsRemoved starts with an active node that lists all three members.
func newSeemsRemoved(t *testing.T, sealed bool) seemsRemoved {
	own, other, id := pair(t)
	own.answers["sys/health"] = removedHealth(sealed, false)
	own.answers["sys/leader"] = object{"leader_address": other.url}
	other.answers["sys/storage/raft/configuration"] = voters("node-1", "b", "c")
	other.answers["auth/token/renew-self"] = object{"auth": object{"lease_duration": 3600}}
	j := joinerOf(t, own, id, func(o *Options) {
		o.Session = NewSession(reference.NewSecret([]byte("hvs.agent")), nil, nil)
		o.Limits.Listed = time.Millisecond
	})
	j.markMember(serverState{})
	return seemsRemoved{j, own, other}
}

func removedHealth(sealed, connected bool) object {
	health := fakeHealth(true, sealed)
	health["removed_from_cluster"] = true
	health["ha_connection_healthy"] = connected
	return health
}

func voters(ids ...string) object {
	var servers []object
	for _, id := range ids {
		servers = append(servers, object{"node_id": id, "address": id + ":8201", "voter": true})
	}
	return object{"data": object{"config": object{"servers": servers}}}
}

// briefly cuts short the waits for a cluster that will not change.
func briefly(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// giveUp has the ways in which a node is given up. Each reports whether that has happened.
var giveUp = map[string]func(*testing.T, context.Context, *Joiner) bool{
	"retirement": func(t *testing.T, ctx context.Context, j *Joiner) bool {
		return j.Retire(ctx, now(func(string) {})) == nil || j.isRetired(t)
	},
	"termination": func(t *testing.T, ctx context.Context, j *Joiner) bool {
		return j.RetireForTermination(ctx, now(func(string) {})) == nil || j.isRetired(t)
	},
	"withdrawal": func(_ *testing.T, ctx context.Context, j *Joiner) (stopped bool) {
		_ = j.Withdraw(ctx, func(string) {}, func(context.Context) error { stopped = true; return nil })
		return stopped
	},
}

// After a power cut, the next election may need the vote of a server that wrongly reports its removal.
func TestNodeThatSeemsRemovedIsKeptWithoutAnActiveNode(t *testing.T) {
	t.Parallel()
	for way, givesUp := range giveUp {
		for state, sealed := range map[string]bool{"sealed": true, "unsealed": false} {
			t.Run(way+"/"+state, func(t *testing.T) {
				t.Parallel()
				n := newSeemsRemoved(t, sealed)
				n.other.answer("sys/health", fakeHealth(true, true))

				if givesUp(t, briefly(t), n.Joiner) {
					t.Error("the node was given up")
				}
			})
		}
	}
}

func TestRemovedNodeIsGivenUpIfTheClusterGoesOn(t *testing.T) {
	t.Parallel()
	for way, givesUp := range giveUp {
		for name, change := range map[string]func(seemsRemoved){
			"unsealed":        func(seemsRemoved) {},
			"sealed":          func(n seemsRemoved) { n.own.answer("sys/health", removedHealth(true, false)) },
			"without a token": func(n seemsRemoved) { n.Session = NewSession(reference.Secret{}, nil, nil) },
			"after an upgrade": func(n seemsRemoved) {
				newer := fakeHealth(true, false)
				newer["version"] = "2.0.1"
				n.other.answer("sys/health", newer)
			},
		} {
			t.Run(way+"/"+name, func(t *testing.T) {
				n := newSeemsRemoved(t, false)
				n.other.answer("sys/storage/raft/configuration", voters("b", "c"))
				change(n)

				if !givesUp(t, t.Context(), n.Joiner) {
					t.Error("the node was kept")
				}
			})
		}
	}
}

func TestUnconfirmedRemovalIsExplainedAndCanBeOverruled(t *testing.T) {
	t.Parallel()
	n := newSeemsRemoved(t, true)
	n.Identity.Join.Leaders = nil

	expectRefusal(t, n.Retire(t.Context(), now(func(string) {})), ByJoin, false, "no active node confirms")

	var steps []string
	if err := n.Retire(t.Context(), anyway(func(did string) { steps = append(steps, did) })); err != nil || !n.isRetired(t) {
		t.Errorf("got %v and retired %t", err, n.isRetired(t))
	}
	if said := strings.Join(steps, "\n"); !strings.Contains(said, "may still list the peer node-1") {
		t.Errorf("nothing says that the peer may be left:\n%s", said)
	}
}

func TestFailedRemovalDoesNotCountBecauseTheServerSeemsRemoved(t *testing.T) {
	t.Parallel()
	n := newSeemsRemoved(t, false)
	n.own.answer("sys/health", removedHealth(false, true))
	n.own.answer("auth/token/renew-self", object{"auth": object{"lease_duration": 3600}})
	n.own.answer("sys/storage/raft/configuration", voters("node-1", "b", "c"))
	n.own.answer("sys/storage/raft/autopilot/state", threeAlive())
	n.own.answer(quorum.LockPath, object{"data": object{"version": 1, "metadata": object{"version": 1}}})
	n.own.answer("sys/storage/raft/remove-peer", http.StatusInternalServerError)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	n.own.after["sys/storage/raft/remove-peer"] = func() {
		n.own.answers["sys/health"] = removedHealth(false, false)
		n.other.answer("sys/health", fakeHealth(true, true))
		time.AfterFunc(3*time.Second, cancel)
	}

	err := n.Retire(ctx, now(func(string) {}))

	if n.own.count("sys/storage/raft/remove-peer") == 0 {
		t.Fatalf("the removal was not requested: %v", err)
	}
	if err == nil || n.isRetired(t) {
		t.Errorf("got %v and retired %t, although the peer was not removed", err, n.isRetired(t))
	}
}

func TestPauseAsksTheActiveNodeAboutAServerThatSeemsRemoved(t *testing.T) {
	t.Parallel()
	n := newSeemsRemoved(t, false)
	n.other.answer("sys/storage/raft/autopilot/state", threeAlive())

	if asking, why := n.counted(t.Context(), nil); asking == nil {
		t.Errorf("the quorum does not count on a healthy voter: %s", why)
	}
}

// A recovery refuses to leave out a member that runs.
func TestSearchCountsAMemberThatSeemsRemovedAsRunning(t *testing.T) {
	t.Parallel()
	n := newSeemsRemoved(t, false)
	n.other.answer("sys/health", removedHealth(false, false))
	n.other.answer("sys/leader", object{})
	n.Identity.APIAddr = n.other.url // The members' APIs have this port.
	host, _, _ := net.SplitHostPort(strings.TrimPrefix(n.other.url, "https://"))
	members := []string{net.JoinHostPort(host, "8201")}

	if _, running := n.ActiveNode(t.Context(), members); !slices.Equal(running, members) {
		t.Errorf("the running members are %q", running)
	}
}

// The join, and a retirement beside a server that hangs, take the same witnesses as any other retirement.
func TestOnlyTheActiveNodeOfItsOwnClusterConfirmsARemoval(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change   func(*testing.T, seemsRemoved)
		confirms bool
	}{
		"it has been upgraded": {func(_ *testing.T, n seemsRemoved) {
			newer := healthOf("ours")
			newer["version"] = "2.0.1"
			n.other.answer("sys/health", newer)
		}, true},
		"only a standby names it": {func(t *testing.T, n seemsRemoved) {
			joinThroughStandby(t, n.Joiner, object{"leader_address": n.other.url})
		}, true},
		"it is of another cluster": {func(_ *testing.T, n seemsRemoved) {
			n.other.answer("sys/health", healthOf("theirs"))
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newSeemsRemoved(t, true)
			must.Do(n.marks.write(memberMark, mark{NodeID: "node-1", Cluster: "ours", At: time.Now()}))
			n.other.answer("sys/health", healthOf("ours"))
			n.other.answer("sys/storage/raft/configuration", voters("b", "c"))
			c.change(t, n)

			refusal := asRefusal(n.Once(t.Context()))
			if (refusal.Reason == "this node was removed from its cluster") != c.confirms {
				t.Errorf("the join reports: %v", refusal)
			}
			if removed, err := n.isRemoved(t.Context(), serverState{removed: true}); removed != c.confirms {
				t.Errorf("removed is %t: %v", removed, err)
			}
			n.own.answer("sys/health", http.StatusInternalServerError)
			if err := n.Retire(t.Context(), now(func(string) {})); n.isRetired(t) != c.confirms {
				t.Errorf("beside a server that hangs, retired is %t: %v", n.isRetired(t), err)
			}
		})
	}
}

// A node that may not log in believes its server. A login that has merely failed is no such case.
func TestOnlyARefusedLoginLetsTheServerDecideAboutItsRemoval(t *testing.T) {
	t.Parallel()
	for status, believes := range map[int]bool{
		http.StatusBadRequest: true, http.StatusForbidden: true,
		http.StatusTooManyRequests: false, http.StatusServiceUnavailable: false,
	} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			t.Parallel()
			j, active := returning(t)
			active.answer("auth/cert/login", status)

			if removed, err := j.isRemoved(t.Context(), serverState{removed: true}); removed != believes {
				t.Errorf("removed is %t: %v", removed, err)
			}
		})
	}
}

// The members behind a load balancer all have its address, and a request to it may reach any of them.
func TestSearchFindsTheActiveNodeBehindALoadBalancer(t *testing.T) {
	t.Parallel()
	j, active := returning(t)
	_, port, _ := net.SplitHostPort(strings.TrimPrefix(active.url, "https://"))
	j.Identity.APIAddr = "https://127.0.0.2:" + port
	joinThroughStandby(t, j, object{"leader_address": j.Identity.APIAddr, "leader_cluster_address": "https://127.0.0.1:8201"})

	if found := j.activeOf(t.Context(), "ours", nil); found == nil || found.address != active.url {
		t.Errorf("found %+v, want %s", found, active.url)
	}
}

// joinThroughStandby leaves only a new standby in the join block, whose entry alone has the CAs of the other members.
func joinThroughStandby(t *testing.T, j *Joiner, leader object) {
	ca := certtest.NewCA(t, certtest.Today())
	standby := newFake(t, ca, object{"sys/health": healthOf("ours"), "sys/seal-status": object{"type": "transit"}, "sys/leader": leader})
	j.Identity.Join.Leaders = []node.Leader{{Address: standby.url, CA: j.Identity.CA + string(ca.PEM)}}
	j.Identity.CA = string(ca.PEM)
}
