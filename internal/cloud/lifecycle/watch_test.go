package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// fakeCloud returns one notice or error after the other, the last one repeatedly.
type fakeCloud struct {
	polls     []any // Notice or error
	extended  int
	released  []Notice
	failures  int // of the first releases
	extendErr error
	waitsFrom time.Time // the end of the drain
	refused   int       // releases before that
	joined    bool
	log       strings.Builder

	mu     sync.Mutex
	events []string
}

// note is called by the watch and by the retirement, which runs beside it.
func (p *fakeCloud) note(event string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.events = append(p.events, event)
}

func (p *fakeCloud) Poll(context.Context) (Notice, error) {
	next := p.polls[0]
	if len(p.polls) > 1 {
		p.polls = p.polls[1:]
	}
	if err, bad := next.(error); bad {
		return Notice{}, err
	}
	return next.(Notice), nil
}

func (p *fakeCloud) Extend(context.Context, Notice) error {
	if time.Now().Before(p.waitsFrom) {
		return ErrNotWaiting
	}
	p.extended++
	return p.extendErr
}

func (p *fakeCloud) Release(_ context.Context, n Notice) error {
	if time.Now().Before(p.waitsFrom) {
		p.refused++
		return fmt.Errorf("%w: check the hook", ErrNotWaiting)
	}
	if p.failures > 0 {
		p.failures--
		return errors.New("throttled")
	}
	p.released = append(p.released, n)
	p.note("released")
	return nil
}

// watched runs a watch in a bubble of its own time until it ends or the time is over.
func watched(t *testing.T, p *fakeCloud, limit time.Duration, retire func(context.Context, func(error)) error, leave func(context.Context) (string, error)) []string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	Watch(ctx, Options{
		Cloud: p, Leave: leave, Retire: retire, HasJoined: func() bool { return p.joined }, Log: slog.New(hints.NewTextHandler(&p.log, nil)),
		Report: func(s Status) {
			p.note(strings.TrimSuffix(fmt.Sprintf("%s: %s", s.State, s.Reason), ": "))
		},
	})
	return p.events
}

func never(t *testing.T) func(context.Context, func(error)) error {
	return func(context.Context, func(error)) error { t.Error("it was retired"); return nil }
}

var bye = Notice{Action: Terminate, Reason: "bye", ID: "7"}

// The deadline is extended until the node is removed, and only then is the instance released.
func TestTerminate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakeCloud{polls: []any{Notice{}, Notice{}, bye}}
		tries := 0
		events := watched(t, p, time.Hour, func(_ context.Context, waiting func(error)) error {
			waiting(errors.New("the cluster can lose no voter now"))
			time.Sleep(100 * time.Second)
			if tries++; tries == 1 {
				return errors.New("the local server does not answer")
			}
			p.note("removed")
			return nil
		}, nil)
		want := []string{"watching", "leaving: bye", "leaving: bye; waiting: the cluster can lose no voter now", "leaving: bye; waiting: the local server does not answer",
			"leaving: bye; waiting: the cluster can lose no voter now", "removed", "released", "done: bye"}
		if !slices.Equal(events, want) {
			t.Errorf("got  %q\nwant %q", events, want)
		}
		if p.extended != 13 || !slices.Equal(p.released, []Notice{bye}) { // in 205 s, one each 15 s
			t.Errorf("%d requests for time, released %v", p.extended, p.released)
		}
	})
}

// Failed calls of the cloud are repeated.
func TestCloudErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakeCloud{polls: []any{errors.New("no answer"), errors.New("no answer"), bye}, failures: 2, extendErr: errors.New("denied")}
		events := watched(t, p, time.Hour, func(context.Context, func(error)) error { time.Sleep(time.Minute); return nil }, nil)
		want := []string{"blind: no answer", "leaving: bye", "retired: cannot release the instance: throttled", "released", "done: bye"}
		if !slices.Equal(events, want) {
			t.Errorf("got  %q\nwant %q", events, want)
		}
	})
}

// The node steps down once for each notice of a restart, and stays a member.
func TestRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		soon := Notice{Action: Restart, Reason: "stops at 8:22"}
		later := Notice{Action: Restart, Reason: "stops at 8:23"} // the same notice
		p := &fakeCloud{polls: []any{soon, soon, later, Notice{}, soon, Notice{Action: Restart, Reason: "stops at 8:22", ID: "2"}}}
		left := 0
		events := watched(t, p, time.Minute, never(t), func(context.Context) (string, error) {
			if left++; left == 1 {
				return "", errors.New("there is no other active node")
			}
			return "stepped down", nil
		})
		if left != 4 { // in vain, done, after the restart, and for another event
			t.Errorf("%d times", left)
		}
		if want := []string{"watching: stops at 8:22", "watching: stops at 8:23", "watching", "watching: stops at 8:22"}; !slices.Equal(events, want) {
			t.Errorf("got %q", events)
		}
	})
}

// If the agent stops while the node waits, the instance is not released.
func TestEndWhileWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakeCloud{polls: []any{bye}}
		events := watched(t, p, time.Minute, func(ctx context.Context, waiting func(error)) error {
			waiting(errors.New("not yet"))
			<-ctx.Done()
			return ctx.Err()
		}, nil)
		if len(p.released) > 0 || !strings.HasPrefix(events[len(events)-1], "leaving: bye") {
			t.Errorf("%q, released %v", events, p.released)
		}
	})
}

func takes(d time.Duration) func(context.Context, func(error)) error {
	return func(context.Context, func(error)) error {
		time.Sleep(d)
		return nil
	}
}

func TestReleaseIsRepeatedUntilTheDrainHasEnded(t *testing.T) {
	for drain, latest := range map[time.Duration]time.Duration{30 * time.Second: 34 * time.Second, 5 * time.Minute: 330 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			p := &fakeCloud{polls: []any{bye}, waitsFrom: began.Add(drain)}
			events := watched(t, p, time.Hour, takes(20*time.Second), nil)
			if took := time.Since(began); len(p.released) != 1 || took > latest {
				t.Errorf("drain %s: released %v after %s", drain, p.released, took)
			}
			if said := p.log.String() + strings.Join(events, ""); p.log.Len() > 0 || strings.Contains(said, "check the hook") {
				t.Errorf("drain %s: said %s", drain, said)
			}
		})
	}
}

func TestGroupThatNeverWaitsIsReportedAndAskedSeldom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakeCloud{polls: []any{bye}, waitsFrom: time.Now().Add(2 * time.Hour)}
		events := watched(t, p, time.Hour, takes(0), nil)
		if last := events[len(events)-1]; !strings.Contains(last, "check the hook") || p.refused > 160 {
			t.Errorf("%q after %d requests", last, p.refused)
		}
	})
}

func TestNodeWhosePeerRemainsNeitherReleasesNorDelays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakeCloud{polls: []any{bye}}
		watched(t, p, time.Hour, func(context.Context, func(error)) error { return ErrDelayUseless }, nil)
		if len(p.released) > 0 || p.extended > 0 {
			t.Errorf("released %v, extended %d times", p.released, p.extended)
		}
	})
}

var pool = Notice{Action: Park, Reason: "pool"}

func TestOnlyAMemberLeavesForThePool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		empty := &fakeCloud{polls: []any{pool}}
		if events := watched(t, empty, time.Minute, never(t), nil); !slices.Equal(events, []string{"watching: pool"}) {
			t.Errorf("got %q", events)
		}
		member := &fakeCloud{polls: []any{pool, pool, pool, bye}, joined: true}
		watched(t, member, time.Minute, takes(0), nil)
		if !slices.Equal(member.released, []Notice{pool, bye}) {
			t.Errorf("released %v", member.released)
		}
	})
}

func TestMemberStaysIfTheNoticeIsWithdrawn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakeCloud{polls: []any{pool, errors.New("no answer"), pool, Notice{}}, joined: true}
		began := time.Now()
		events := watched(t, p, time.Minute, func(ctx context.Context, _ func(error)) error {
			<-ctx.Done()
			if took := time.Since(began); took != 3*DefaultIntervals.Poll {
				t.Errorf("stopped after %s", took)
			}
			return ctx.Err()
		}, nil)
		if len(p.released) > 0 || events[len(events)-1] != "watching" {
			t.Errorf("%q, released %v", events, p.released)
		}
	})
}
