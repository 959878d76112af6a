package cluster

import (
	"os"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

// forEachProduct runs a test with each server, beside other such tests: they mostly wait for Raft.
func forEachProduct(t *testing.T, test func(*testing.T, product)) {
	if !testsuite.Slow { // the slow tests put the servers under load
		t.Parallel()
	}
	if os.Getenv(servertest.OpenBao) == "" {
		t.Run("openbao", func(t *testing.T) { t.Skip("OPENBAO_BINARY is not set") })
	}
	for _, p := range products(t) {
		t.Run(p.name, func(t *testing.T) { test(t, p) })
	}
}

// Three nodes with a seal that unseals by itself: one is initialized, two join unattended.
func TestThreeNodesJoin(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w := newWorld(t, p, true)
		first := w.add("first").start().answering()
		first.initialize()
		w.quickVoters(first)

		second := w.add("second").start().answering()
		j, seen := second.joiner(second.identity(first), w.withRoot)
		if err := j.Once(t.Context()); err != nil {
			t.Fatalf("%v\n%s", err, seen.names())
		}
		want := "gate api local find prove judge join unseal listed ready"
		if p.nonVoters {
			want = "gate api local find prove judge join unseal listed promote listed ready"
		}
		if got := seen.names(); got != want {
			t.Errorf("states %s, want %s", got, want)
		}
		if s := j.Status(); !s.Voter || s.Leader != w.active().url() {
			t.Errorf("status %+v", s)
		}

		// The third knows only a standby, and has no token.
		third := w.add("third").start().answering()
		j, seen = third.joiner(third.identity(second))
		if err := j.Once(t.Context()); err != nil {
			t.Fatalf("%v\n%s", err, seen.names())
		}
		if s := j.Status(); s.Leader != w.active().url() || len(s.Peers) != 2 {
			t.Errorf("status %+v", s)
		}
		if got := w.raft(w.active()); len(got) != 3 {
			t.Errorf("members %+v", got)
		}
		// Once more: nothing is to be done.
		j, seen = third.joiner(third.identity(second))
		if err := j.Once(t.Context()); err != nil || seen.names() != "gate api local listed ready" {
			t.Errorf("%v: %s", err, seen.names())
		}
	})
}

// The former active node still runs and keeps its cluster port open, and a standby of OpenBao still names it.
func TestStandbyIsLeaderlessWhenTheActiveNodeHasLostTheQuorum(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w := newWorld(t, p, true)
		first := w.add("first").start().answering()
		first.initialize()
		w.quickVoters(first)
		for _, name := range []string{"second", "third", "fourth"} {
			m := w.add(name).start().answering()
			j, _ := m.joiner(m.identity(first), w.withRoot)
			must.NoError(t, j.Once(t.Context()))
		}
		active := w.active()
		standbys := slices.DeleteFunc(slices.Clone(w.members), func(m *member) bool { return m == active })
		withoutToken, _ := standbys[0].joiner(standbys[0].identity(active))
		await := func(want Condition) {
			eventually.True(t, string(want), waitLong, func() bool { return withoutToken.LocalState(t.Context()).Condition == want })
		}
		await(Standby)
		standbys[1].kill()
		standbys[2].kill()
		await(Leaderless)
	})
}
