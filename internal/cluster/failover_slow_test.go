//go:build slow

package cluster

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The active node loses its power during writes. Another one takes over, and the first returns as the same member.
func TestLeaderLosesPowerUnderAWriter(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w, _ := threeWhoLogIn(t, p)
		writing := w.writes()
		writing.awaitMore(t)
		leader := w.active()
		leader.kill()
		successor := w.active()
		writing.awaitMore(t)
		w.joins(leader, successor)
		w.requireVoters("first", "second", "third")
		writing.holds(w, 2)
	})
}

// The leader dies when a new node has checked it. That leaves one voter of two, so the node joins when the leader is back.
func TestJoinOutlastsALostQuorum(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w := newWorld(t, p, true)
		first := w.add("first").start().answering()
		first.initialize()
		w.quickVoters(first)
		second := w.add("second").start().answering()
		j, _ := second.joiner(second.identity(first), w.withRoot)
		must.NoError(t, j.Once(t.Context()))

		leader := w.active()
		third := w.add("third").start().answering()
		j, seen := third.joiner(third.identity(first, second), w.withRoot)
		outage, endOutage := context.WithCancel(t.Context())
		defer endOutage()
		cutPower := sync.OnceFunc(func() {
			leader.kill()
			time.AfterFunc(10*time.Second, endOutage)
		})
		seen.on = func(s Status) {
			if s.State == Judge {
				cutPower()
			}
		}
		if j.Once(outage) == nil || leader.process != nil {
			t.Fatalf("the join has not failed for the lost quorum: %s", seen.names())
		}
		leader.start().answering()
		eventually.Succeeds(t, "the node is a member", 3*waitLong, func() error { return j.Once(t.Context()) })
		w.requireVoters("first", "second", "third")
	})
}

// awaitMore waits for further acknowledged writes, and for further counts of the voters.
func (x *writer) awaitMore(t *testing.T) {
	t.Helper()
	counts := func() (writes, looks int) {
		x.mu.Lock()
		defer x.mu.Unlock()
		return len(x.keys), x.looks
	}
	earlierWrites, earlierLooks := counts()
	eventually.True(t, "the cluster takes writes", waitLong, func() bool {
		writes, looks := counts()
		return writes >= earlierWrites+10 && looks >= earlierLooks+5
	})
}

func (w *world) requireVoters(ids ...string) {
	w.t.Helper()
	members := w.raft(w.active())
	for _, id := range ids {
		if len(members) != len(ids) || !members[id].Voter {
			w.t.Fatalf("the members are %+v, want the voters %v", members, ids)
		}
	}
}
