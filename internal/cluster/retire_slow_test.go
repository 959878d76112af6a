//go:build slow

package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
)

// writer writes to the cluster all the time and knows what was acknowledged; beside it somebody counts the voters that are up.
type writer struct {
	end  func()
	done sync.WaitGroup

	mu     sync.Mutex
	asked  []*member
	keys   []string // acknowledged
	looks  int
	fewest int
}

// also has a member asked that has come later.
func (x *writer) also(m *member) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.asked = append(slices.Clone(x.asked), m)
}

func (x *writer) members() []*member {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.asked
}

func (w *world) writes() *writer {
	w.t.Helper()
	ctx, end := context.WithCancel(context.Background())
	out := &writer{end: end, fewest: 1 << 10, asked: slices.Clone(w.members)}
	if _, err := w.active().root().Logical().Write("sys/mounts/written", map[string]any{"type": "kv"}); err != nil {
		w.t.Fatal(err)
	}
	out.done.Go(func() {
		for n := 0; ctx.Err() == nil; n++ {
			key := fmt.Sprintf("written/%05d", n)
			for _, m := range out.members() {
				limited, cancel := context.WithTimeout(ctx, 2*time.Second)
				_, err := m.root().Logical().WriteWithContext(limited, key, map[string]any{"n": n})
				cancel()
				if err == nil {
					out.mu.Lock()
					out.keys = append(out.keys, key)
					out.mu.Unlock()
					break
				}
			}
		}
	})
	session := w.rootSession()
	out.done.Go(func() {
		for ctx.Err() == nil {
			for _, m := range out.members() {
				members, err := m.asked().RaftConfiguration(ctx, session.Reveal())
				if err != nil {
					continue
				}
				up := 0
				for _, voter := range members {
					for _, other := range out.members() {
						if voter.Voter && voter.ID == other.id {
							if s, err := readState(ctx, other.asked()); err == nil && s.initialized && !s.sealed {
								up++
							}
						}
					}
				}
				if ctx.Err() != nil {
					return
				}
				out.mu.Lock()
				out.looks++
				out.fewest = min(out.fewest, up)
				out.mu.Unlock()
				break
			}
		}
	})
	w.t.Cleanup(func() { end(); out.done.Wait() })
	return out
}

// holds ends the writing: everything that was acknowledged is there, and never fewer voters than these were up.
func (x *writer) holds(w *world, fewest int) {
	w.t.Helper()
	x.end()
	x.done.Wait()
	leader := w.active()
	lost := 0
	for _, key := range x.keys {
		s, err := leader.root().Logical().Read(key)
		if err != nil || s == nil {
			lost++
		}
	}
	w.t.Logf("%d writes acknowledged, %d lost; %d looks, never fewer than %d voters up", len(x.keys), lost, x.looks, x.fewest)
	if lost > 0 || len(x.keys) < 20 || x.looks < 10 || x.fewest < fewest {
		w.t.Errorf("%d of %d writes lost, %d voters up at one of %d looks", lost, len(x.keys), x.fewest, x.looks)
	}
}

func (w *world) rootSession() *Session {
	var o Options
	w.withRoot(&o)
	return o.Session
}

// threeWhoLogIn is three voters whose nodes have no more than the documented policy.
func threeWhoLogIn(t *testing.T, p product) (*world, map[*member]*Joiner) {
	w := newWorld(t, p, true)
	first := w.add("first").start().answering()
	first.initialize()
	w.quickVoters(first)
	w.letNodesLogIn(t, first)
	for _, id := range []string{"second", "third"} {
		w.joins(w.add(id), first)
	}
	w.tolerates(first, 1)
	joiners := map[*member]*Joiner{}
	for _, m := range w.members {
		joiners[m], _ = m.joiner(m.identity(first), m.withCertificate)
	}
	return w, joiners
}

func (w *world) joins(m, leader *member) *Joiner {
	w.t.Helper()
	m.start().answering()
	j, seen := m.joiner(m.identity(leader), m.withCertificate)
	// As the agent does: on a busy machine the leader may change meanwhile.
	eventually.Succeeds(w.t, m.id+" is a member", 3*waitLong, func() error {
		if err := j.Once(w.t.Context()); err != nil {
			return fmt.Errorf("%w\n%s", err, seen.names())
		}
		return nil
	})
	return j
}

func (w *world) standbys() []*member {
	leader := w.active()
	var out []*member
	for _, m := range w.members {
		if m != leader {
			out = append(out, m)
		}
	}
	return out
}

func (m *member) isMarked() bool {
	_, err := os.Stat(filepath.Join(m.dir, retiredMark))
	return err == nil
}

// Under a writer the active node retires and another takes its place, and so on until all three are new ones: no acknowledged write is
// lost and two voters are always up.
func TestRetireAllUnderAWriter(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w, joiners := threeWhoLogIn(t, p)
		writing := w.writes()
		old := slices.Clone(w.members)
		for i, m := range append(w.standbys(), w.active()) {
			var did []string
			if err := joiners[m].Retire(t.Context(), Retirement{Wait: time.Minute, Done: func(s string) { did = append(did, s) }}); err != nil {
				t.Fatalf("%s: %v after %q", m.id, err, did)
			}
			t.Logf("%s: %q", m.id, did)
			leader := w.active()
			fresh := w.add(fmt.Sprintf("new-%d", i))
			writing.also(fresh)
			w.joins(fresh, leader)
		}
		got := w.raft(w.active())
		if len(got) != 3 {
			t.Errorf("members %+v", got)
		}
		for _, m := range old {
			if _, there := got[m.id]; there || !m.isMarked() {
				t.Errorf("%s is still there, or not marked", m.id)
			}
		}
		writing.holds(w, 2)
	})
}

// Two retire at once: one goes, and the other waits until there is a third again, or refuses.
func TestTwoRetireAtOnce(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		for _, replaced := range []bool{true, false} {
			t.Run(fmt.Sprintf("replaced %t", replaced), func(t *testing.T) {
				w, joiners := threeWhoLogIn(t, p)
				writing := w.writes()
				wait := 45 * time.Second
				if replaced {
					wait = 2 * time.Minute
				}
				type result struct {
					m   *member
					err error
				}
				results := make(chan result, 2)
				var mu sync.Mutex
				waited := map[string][]string{}
				for _, m := range []*member{w.active(), w.standbys()[0]} {
					go func() {
						err := joiners[m].Retire(t.Context(), Retirement{Wait: wait, Done: func(string) {}, Waiting: func(why error) {
							mu.Lock()
							defer mu.Unlock()
							waited[m.id] = append(waited[m.id], hints.Render(why))
						}})
						results <- result{m, err}
					}()
				}
				first := <-results
				if first.err != nil {
					t.Fatalf("%s: %v; %q", first.m.id, first.err, waited)
				}
				if got := w.raft(w.active()); len(got) != 2 {
					t.Errorf("members %+v", got)
				}
				if replaced {
					fresh := w.add("fourth")
					writing.also(fresh)
					w.joins(fresh, w.active())
				}
				second := <-results
				mu.Lock()
				t.Logf("%s went, then %s: %v; waiting: %q", first.m.id, second.m.id, second.err, waited)
				if len(waited[second.m.id]) == 0 {
					t.Error("the second did not wait")
				}
				mu.Unlock()
				if replaced && (second.err != nil || !second.m.isMarked()) {
					t.Errorf("%v", second.err)
				}
				if !replaced {
					reason := "its failure tolerance is 0"
					// Under the writes, autopilot at times counts the other voter as unhealthy.
					if lagging := "0 of the 1 remaining voters are healthy"; strings.Contains(hints.Render(second.err), lagging) {
						reason = lagging
					}
					expectRefusal(t, second.err, ByQuorum, true, reason)
					if second.m.isMarked() {
						t.Error("it is marked all the same")
					}
				}
				if got := w.raft(w.active()); len(got) != 2 {
					t.Errorf("members %+v", got)
				}
				writing.holds(w, 2)
			})
		}
	})
}

// The holder of the lock dies with it: while its server lives on, the others wait until the lock has ended. Then a server dies,
// and the second failure is refused with the reason.
func TestHolderOfTheLockDies(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w, joiners := threeWhoLogIn(t, p)
		holder, other := w.standbys()[0], w.standbys()[1]
		dead, lives := joiners[holder], joiners[other]
		for _, j := range []*Joiner{dead, lives} {
			if err := j.token(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		// It takes the lock, and dies before it has removed itself.
		var taken time.Time
		died := errors.New("the holder has died")
		err := dead.depart(t.Context(), dead.departure(func(string) {}), func(context.Context) error { taken = time.Now(); return died })
		if !errors.Is(err, died) {
			t.Fatal(err)
		}
		expectRefusal(t, lives.Retire(t.Context(), now(func(string) {})), ByLock, false, holder.id+" is leaving")
		var waited []string
		if err := lives.Retire(t.Context(), Retirement{Wait: time.Minute, Done: func(string) {}, Waiting: func(why error) { waited = append(waited, hints.Render(why)) }}); err != nil {
			t.Fatalf("%v; %q", err, waited)
		}
		if after := time.Since(taken); after < quickLimits().Lock || len(waited) == 0 {
			t.Errorf("it did not wait: %s, %q", after, waited)
		}
		if got := w.raft(w.active()); len(got) != 2 {
			t.Errorf("members %+v", got)
		}

		// The one that went cannot give the lock back: it is free, because its holder is no member.
		w.joins(w.add("fourth"), w.active())
		w.tolerates(w.active(), 1)
		// A forced double failure.
		var killed, left *member
		for _, m := range w.standbys() {
			if m == other {
				continue
			}
			if killed == nil {
				killed = m
			} else {
				left = m
			}
		}
		if left == nil {
			left = w.active()
		}
		killed.kill()
		w.tolerates(w.active(), 0)
		j, _ := left.joiner(left.identity(w.active()), left.withCertificate)
		began := time.Now()
		err = j.Retire(t.Context(), Retirement{Wait: 3 * time.Second, Done: func(string) {}})
		expectRefusal(t, err, ByQuorum, true, "the cluster has no quorum: 1 of the 2 remaining voters are healthy, 2 are needed")
		t.Logf("refused after %s: %v", time.Since(began).Round(time.Second), err)
		if got := w.raft(w.active()); len(got) != 3 || left.isMarked() {
			t.Errorf("members %+v", got)
		}
	})
}

// A standby that holds the lock renews it at once, also one that answers reads from a copy that lags behind, as those of OpenBao do by default.
func TestStandbyRenewsTheLock(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w, joiners := threeWhoLogIn(t, p)
		holder := w.standbys()[0]
		j := joiners[holder]
		if err := j.token(t.Context()); err != nil {
			t.Fatal(err)
		}
		key := quorum.Key[map[string]string]{API: activeNode{j}, Path: quorum.LockPath, Pace: j.Limits.Pace}
		for i := range 20 {
			if err := key.Write(t.Context(), map[string]string{"holder": holder.id}); err != nil {
				t.Fatalf("write %d: %v", i+1, err)
			}
		}
	})
}

func TestARestartedServerFreesItsLock(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w, joiners := threeWhoLogIn(t, p)
		restarted := joiners[w.standbys()[0]]
		next := joiners[w.standbys()[1]]
		next.Limits.Lock = time.Hour
		start := "first"
		restarted.ServerStart = func(context.Context) string { return start }
		pause := func(j *Joiner, wait time.Duration) error {
			_, err := j.Pause(t.Context(), Pause{Does: "restarting", Wait: wait, Done: func(string) {}}, func(context.Context) error { return nil })
			return err
		}
		must.NoError(t, pause(restarted, waitLong))
		restarted.freeLockOfEarlierStart(t.Context())
		if err := pause(next, 0); err == nil || !strings.Contains(err.Error(), "has finished restarting") {
			t.Errorf("before the restart: got %v", err)
		}
		start = "second"
		restarted.ServerRestarted()
		restarted.freeLockOfEarlierStart(t.Context())
		must.NoError(t, pause(next, waitLong))
	})
}

func TestAWriteComesBackOnlyWithAQuorum(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w, _ := threeWhoLogIn(t, p)
		active := w.active()
		storesWrite := func(m *member) bool {
			j, _ := m.joiner(m.identity(active), m.withCertificate)
			return j.StoresWrite(t.Context())
		}
		for _, m := range w.members {
			eventually.True(t, m.id+" stores a write", waitLong, func() bool { return storesWrite(m) })
		}
		for _, m := range w.standbys() {
			m.kill()
		}
		if storesWrite(active) {
			t.Error("the active node has stored a write alone")
		}
	})
}

// The node's token may lock and read the lock, and neither destroy nor look around.
func TestPolicyOfTheLock(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w, joiners := threeWhoLogIn(t, p)
		j := joiners[w.active()]
		if err := j.token(t.Context()); err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct{ method, path string }{
			{http.MethodGet, "strongroom/config"}, {http.MethodPost, "strongroom/config"}, {http.MethodGet, "strongroom/metadata/retire"}, {http.MethodDelete, "strongroom/metadata/retire"},
			{http.MethodDelete, quorum.LockPath}, {http.MethodPost, "strongroom/destroy/retire"}, {http.MethodPost, "strongroom/data/other"}, {http.MethodGet, "strongroom/metadata?list=true"},
		} {
			if err := j.server.Do(t.Context(), vault.Request{Method: c.method, Path: c.path, Token: j.Session.Reveal(), Body: map[string]any{}}, nil); vault.StatusCode(err) != http.StatusForbidden {
				t.Errorf("%s %s: %v", c.method, c.path, err)
			}
		}
		err := j.server.Write(t.Context(), quorum.LockPath, j.Session.Reveal(), map[string]any{"data": map[string]string{"holder": "x"}}, nil)
		if err == nil || !strings.Contains(hints.Render(err), "check-and-set parameter required") {
			t.Errorf("a write that does not say what it replaces: %v", err)
		}
	})
}

// hook is a cloud that ends this machine and waits for its word.
type hook struct {
	holds    int
	released func() error
	done     bool
}

func (h *hook) Poll(context.Context) (lifecycle.Notice, error) {
	return lifecycle.Notice{Action: lifecycle.Terminate, Reason: "the group terminates this instance"}, nil
}
func (h *hook) Extend(context.Context, lifecycle.Notice) error { h.holds++; return nil }
func (h *hook) Release(context.Context, lifecycle.Notice) error {
	h.done = true
	return h.released()
}

// A lifecycle hook is held while the cluster cannot lose the node, and completed when the node is no member any more.
func TestHook(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w, joiners := threeWhoLogIn(t, p)
		dead, goes := w.standbys()[0], w.standbys()[1]
		dead.kill()
		w.tolerates(w.active(), 0)
		h := &hook{released: func() error {
			if _, member := w.raft(w.active())[goes.id]; member {
				t.Error("the hook is completed, and the node is still a member")
			}
			return nil
		}}
		var said []string
		ended := make(chan struct{})
		waits := make(chan struct{})
		var waiting sync.Once
		go func() {
			defer close(ended)
			lifecycle.Watch(t.Context(), lifecycle.Options{
				Cloud: h, Leave: joiners[goes].Leave, Log: slog.New(slog.DiscardHandler), Intervals: lifecycle.Intervals{Poll: 50 * time.Millisecond, Extend: 100 * time.Millisecond, Retire: 50 * time.Millisecond},
				Retire: func(ctx context.Context, tell func(error)) error {
					return joiners[goes].Retire(ctx, Retirement{Wait: 10 * time.Minute, Waiting: tell, Done: func(string) {}})
				},
				Report: func(s lifecycle.Status) {
					said = append(said, string(s.State)+" "+s.Reason)
					if strings.Contains(s.Reason, "the cluster has no quorum") {
						waiting.Do(func() { close(waits) })
					}
				},
			})
		}()
		<-waits
		if got := w.raft(w.active()); len(got) != 3 {
			t.Errorf("members %+v", got)
		}
		dead.start().answering()
		<-ended
		t.Logf("%d requests for time; %q", h.holds, said)
		if !h.done || h.holds == 0 || !strings.HasPrefix(said[len(said)-1], "done ") || !goes.isMarked() {
			t.Errorf("%+v, %q", h, said)
		}
		if got := w.raft(w.active()); len(got) != 2 {
			t.Errorf("members %+v", got)
		}
	})
}
