//go:build slow

package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// slowCable leads the Raft traffic for a member as slowly as a slow machine digests it. Its address is the member's cluster_addr.
// With unsealFirst, it holds the second half of the log back until the member's seal has unsealed it.
func slowCable(t *testing.T, m *member, unsealFirst bool) (address string) {
	t.Helper()
	const halfOfTheLog = 200 << 10
	var carried atomic.Int64
	awaitUnseal := sync.OnceFunc(func() {
		for range wait.Every(100 * time.Millisecond).For(waitLong).Attempts(t.Context()) {
			if own, err := readState(t.Context(), m.asked()); err == nil && !own.sealed {
				return
			}
		}
	})
	l, err := net.Listen("tcp", m.ip+":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	carry := func(from net.Conn) {
		defer from.Close()
		to, err := net.Dial("tcp", net.JoinHostPort(m.ip, strconv.Itoa(m.cluster)))
		if err != nil {
			return
		}
		defer to.Close()
		go func() { _, _ = io.Copy(from, to); from.Close() }()
		// The server looks once a second whether it is a member: once in the configuration that it joins with, then in those before its time.
		time.Sleep(1500 * time.Millisecond)
		const chunk, perSecond = 2 << 10, 32 << 10
		for {
			if _, err := io.CopyN(to, from, chunk); err != nil {
				return
			}
			time.Sleep(time.Second * chunk / perSecond)
			total := carried.Add(chunk)
			if unsealFirst && total > halfOfTheLog {
				awaitUnseal()
			}
		}
	}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go carry(conn)
		}
	}()
	address = "https://" + l.Addr().String()
	m.change = func(config string) string {
		return strings.Replace(config, fmt.Sprintf("cluster_addr = \"https://%s:%d\"", m.ip, m.cluster), fmt.Sprintf("cluster_addr = %q", address), 1)
	}
	return address
}

// awaitStoredRemoval precedes a kill. The server reports its removal before it has stored it, and would forget it.
func awaitStoredRemoval(t *testing.T, m *member) {
	t.Helper()
	eventually.Succeeds(t, "the server has stored its removal", waitLong, func() error {
		state, err := raftdata.Directory{Path: m.data()}.Do(raftdata.Request{Step: raftdata.Inspect})
		if err == nil && !state.Removed {
			return errors.New("its data has no such mark")
		}
		return err
	})
}

// A server that is slow to replay the log that it joined with takes itself for removed (hashicorp/vault#32099), seals itself, and serves all the
// same when it is unsealed: by itself, or when it is started again. The node is a member, with its own token and without one, and others can join through it. When it is removed,
// it knows. Whether its seal has unsealed it before depends on what it misses itself in: the earlier in the log, the sooner it is down.
func TestSlowReplay(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		for name, before := range map[string]int{"sealed yet": 0, "unsealed": 300} {
			t.Run(name, func(t *testing.T) { t.Parallel(); slowReplayOf(t, p, before) })
		}
	})
}

// slowReplayOf has the second member join after so many of 400 writes.
func slowReplayOf(t *testing.T, p product, before int) {
	w := newWorld(t, p, true)
	first := w.add("first").start().answering()
	first.initialize()
	w.quickVoters(first)
	if err := first.root().Sys().Mount("kv", &api.MountInput{Type: "kv"}); err != nil {
		t.Fatal(err)
	}
	write := func(from, to int) {
		for i := from; i < to; i++ {
			if _, err := first.root().Logical().Write(fmt.Sprintf("kv/%d", i), map[string]any{"v": strings.Repeat("x", 1000)}); err != nil {
				t.Fatal(err)
			}
		}
	}
	write(0, before)
	second := w.add("second").start().answering()
	j, seen := second.joiner(second.identity(first), w.withRoot)
	if err := j.Once(t.Context()); err != nil {
		t.Fatalf("%v\n%s", err, seen.names())
	}
	write(before, 400)

	slow := w.add("slow")
	id := slow.identity(first)
	id.ClusterAddr = slowCable(t, slow, before > 0)
	unit := underSystemd(t, slow)
	slow.answering()
	restart := func(o *Options) {
		o.Restart = func(context.Context) error {
			awaitStoredRemoval(t, slow)
			unit.kill()
			return nil
		}
	}
	j, seen = slow.joiner(id, w.withRoot, restart)
	if err := j.Once(t.Context()); err != nil {
		t.Fatalf("%v\n%s", err, seen.names())
	}
	if p.name == "vault" {
		eventually.Succeeds(t, "it takes itself for removed", waitLong, func() error {
			own, err := readState(t.Context(), slow.asked())
			// The report comes a moment before the server seals itself.
			isAboutToSeal := before > 0 && !own.sealed && unit.starts.Load() == 1
			if err == nil && (!own.reportsRemoved || isAboutToSeal) {
				err = fmt.Errorf("%+v", own)
			}
			return err
		})
		// The agent looks at a member, sees that it is none, and begins again.
		if err := j.Once(t.Context()); err != nil {
			t.Fatalf("%v\n%s", err, seen.names())
		}
		if n := unit.starts.Load(); n > 2 || before > 0 && n != 2 {
			t.Errorf("it was started %d times", n)
		}
		if own, err := readState(t.Context(), slow.asked()); err != nil || !own.reportsRemoved || own.removed {
			t.Fatalf("%+v, %v", own, err)
		}
	}
	if _, err := slow.root().Logical().Write("kv/through", map[string]any{"v": "the member that takes itself for removed"}); err != nil {
		t.Error(err)
	}
	if got := w.raft(w.active()); !got["slow"].Voter {
		t.Errorf("members %+v", got)
	}

	// Its word is the same after a restart. Without a token too the node is a member, and so is who knows only this one.
	unit.kill()
	slow.answering()
	eventually.Succeeds(t, "it hears from the active node", waitLong, func() error {
		own, err := readState(t.Context(), slow.asked())
		if err == nil && (own.removed || own.sealed || own.leader == "") {
			err = fmt.Errorf("%+v", own)
		}
		return err
	})
	j, seen = slow.joiner(id)
	if err := j.Once(t.Context()); err != nil || seen.names() != "gate api local listed ready" {
		t.Errorf("%v: %s", err, seen.names())
	}
	if p.name == "vault" && before > 0 {
		j, _ = slow.joiner(id, w.withRoot)
		isKeptDuringAnOutage(t, j, first, second)
	}
	fourth := w.add("fourth").start().answering()
	k, seen := fourth.joiner(fourth.identity(slow), w.withRoot)
	if err := k.Once(t.Context()); err != nil {
		t.Errorf("%v: %s", err, seen.names())
	}

	// It is removed from elsewhere, and knows it before and after its server has been started anew.
	if _, err := w.active().root().Logical().Write("sys/storage/raft/remove-peer", map[string]any{"server_id": "slow"}); err != nil {
		t.Fatal(err)
	}
	removed := func() error {
		j, _ := slow.joiner(id, w.withRoot, func(o *Options) { o.StateDir, o.Limits.Listed = t.TempDir(), 2*time.Second })
		var r *Refusal
		if err := j.Once(t.Context()); !errors.As(err, &r) || !r.Final {
			return fmt.Errorf("%w, %s", err, j.Status().State)
		}
		return nil
	}
	eventually.Succeeds(t, "it knows that it was removed", waitLong, removed)
	unit.kill()
	eventually.Succeeds(t, "it is unsealed", waitLong, func() error {
		own, err := readState(t.Context(), slow.asked())
		if err == nil && own.sealed {
			err = errors.New("sealed")
		}
		return err
	})
	eventually.Succeeds(t, "it still knows", waitLong, removed)
	if p.name == "vault" {
		j, _ = slow.joiner(id, w.withRoot)
		if err := j.Retire(t.Context(), now(func(string) {})); err != nil || !j.isRetired(t) {
			t.Errorf("the removed node is not marked as retired: %v", err)
		}
	}
}

// isKeptDuringAnOutage stops the other members, whereupon j's server seems removed, and then starts them again.
func isKeptDuringAnOutage(t *testing.T, j *Joiner, others ...*member) {
	t.Helper()
	awaitCondition := func(what string, is func(Condition) bool) {
		eventually.Succeeds(t, what, waitLong, func() error {
			if own := j.LocalState(t.Context()).Condition; !is(own) {
				return fmt.Errorf("it is %s", own)
			}
			return nil
		})
	}
	for _, m := range others {
		m.kill()
	}
	awaitCondition("it seems removed", func(c Condition) bool { return c == Removed })
	if giveUp["retirement"](t, briefly(t), j) {
		t.Error("a voter was retired during an outage")
	}
	for _, m := range others {
		m.start().answering()
	}
	awaitCondition("it serves again", Condition.Serves)
}

// Vault takes no key share once it has seemed removed, although the shares of the join may still unseal it for the time being.
// A server that gets a snapshot instead of the log never seems removed, because a snapshot contains the current members.
func TestSlowReplayWithKeyHolders(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		for name, isCompacted := range map[string]bool{"the whole log": false, "a snapshot": true} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				slow, j := joinSlowlyWithShares(t, p, isCompacted)
				seemsRemoved := p.name == "vault" && !isCompacted
				if seemsRemoved {
					awaitStoredRemoval(t, slow)
				} else {
					time.Sleep(2 * time.Second) // The server looks once a second whether it is a member.
				}
				slow.kill()
				slow.start().answering()
				_, rejection := slow.client("").Sys().Unseal(slow.w.key)

				if !seemsRemoved {
					must.NoError(t, rejection)
					eventually.Succeeds(t, "it is a member", waitLong, func() error { return j.Once(t.Context()) })
					return
				}
				if rejection == nil || !strings.Contains(hints.Render(rejection), "was removed") {
					t.Errorf("the server answers a share with %v", rejection)
				}
				eventually.Succeeds(t, "the join is refused for good", waitLong, func() error {
					err := j.Once(t.Context())
					refusal, isRefused := errors.AsType[*Refusal](err)
					if !isRefused || !refusal.Final || !strings.Contains(hints.Render(err), "accepts no key share") {
						return fmt.Errorf("the join ends with %v", err)
					}
					return nil
				})
			})
		}
	})
}

// joinSlowlyWithShares returns a member that has been given its share, and whose first attempt to join has ended.
func joinSlowlyWithShares(t *testing.T, p product, isCompacted bool) (*member, *Joiner) {
	w := newWorld(t, p, false)
	const shortLog = "trailing_logs = 10"
	first := w.add("first").start(shortLog).answering()
	first.initialize()
	w.quickVoters(first)
	// With a second voter, the cluster keeps its quorum while the slow member restarts.
	second := w.add("second").start(shortLog).answering()
	joinWithShare(t, second, second.identity(first))
	must.NoError(t, first.root().Sys().Mount("kv", &api.MountInput{Type: "kv"}))
	for i := range 150 {
		must.Get(first.root().Logical().Write(fmt.Sprint("kv/", i), map[string]any{"v": strings.Repeat("x", 1000)}))
	}
	if isCompacted {
		must.NoError(t, first.root().Sys().RaftSnapshot(io.Discard))
	}

	slow := w.add("slow")
	id := slow.identity(first)
	id.ClusterAddr = slowCable(t, slow, false)
	return slow, joinWithShare(t, slow.start().answering(), id)
}

// joinWithShare accepts a refusal, because a server that seems removed may seal itself before or after its share is used.
func joinWithShare(t *testing.T, m *member, id node.Identity) *Joiner {
	j, _ := m.joiner(id, m.w.withRoot, func(o *Options) { o.Limits.Unseal = waitLong })
	done := make(chan error, 1)
	go func() { done <- j.Once(t.Context()) }()
	eventually.True(t, m.id+" waits for key holders", waitLong, func() bool { return strings.Contains(j.Status().Reason, "key holders") })
	m.unseal()
	if err := <-done; err != nil {
		t.Logf("the first join of %s: %v", m.id, err)
	}
	return j
}
