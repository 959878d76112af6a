package lifecycle

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

const heartbeatTimeout = 10 * time.Minute

// instance is a node in a group with a launch hook.
type instance struct {
	mu        sync.Mutex
	target    Target
	deadline  time.Time // of the hook; in the past: the group does not wait
	completed []Target
	calls     int
	refusal   error // of the API

	fails, joined, votes bool
	prospect             Prospect
	log                  strings.Builder
}

func (i *instance) change(f func()) {
	i.mu.Lock()
	defer i.mu.Unlock()
	f()
}

// moveTo changes the target, and begins the hook.
func (i *instance) moveTo(target Target) *instance {
	i.change(func() {
		i.target = target
		i.deadline = time.Now().Add(heartbeatTimeout)
	})
	return i
}

func (i *instance) Placement(context.Context) (p Placement, _ error) {
	i.change(func() { p = Placement{Target: i.target, Reason: "the reason"} })
	return p, nil
}

func (i *instance) call(accept func()) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.calls++
	switch {
	case i.refusal != nil:
		return i.refusal
	case time.Now().After(i.deadline):
		return ErrNotWaiting
	}
	accept()
	return nil
}

func (i *instance) ExtendLaunch(context.Context) error {
	return i.call(func() { i.deadline = time.Now().Add(heartbeatTimeout) })
}

func (i *instance) CompleteLaunch(context.Context) error {
	return i.call(func() {
		i.deadline = time.Time{}
		i.completed = append(i.completed, i.target)
	})
}

func (i *instance) errorIf(condition func() bool) (err error) {
	i.change(func() {
		if condition() {
			err = errors.New("not ready")
		}
	})
	return err
}

func (i *instance) Verified() error             { return i.errorIf(func() bool { return i.fails }) }
func (i *instance) Votes(context.Context) error { return i.errorIf(func() bool { return !i.votes }) }
func (i *instance) HasJoined() bool             { return i.joined }
func (i *instance) Prospect(context.Context) Prospect {
	return i.prospect
}

// run runs an agent for some time.
func (i *instance) run(t *testing.T, d time.Duration) {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	Launch(ctx, LaunchOptions{Cloud: i, Node: i, Log: slog.New(hints.NewTextHandler(&i.log, nil))})
}

func (i *instance) expect(t *testing.T, waits bool, completed ...Target) {
	t.Helper()
	i.change(func() {
		if got := time.Now().Before(i.deadline); got != waits || !slices.Equal(i.completed, completed) {
			t.Errorf("the group waits: %t, want %t; completed %v, want %v", got, waits, i.completed, completed)
		}
	})
}

func TestLaunchIsExtendedOnlyWhileWaitingCanHelp(t *testing.T) {
	for name, c := range map[string]struct {
		i     *instance
		after time.Duration
		waits bool
	}{
		"waits for its cluster":      {&instance{prospect: Waiting}, 5 * time.Hour, true},
		"is slow to join":            {&instance{prospect: Unclear}, 35 * time.Minute, true},
		"never finds its cluster":    {&instance{prospect: Unclear}, 45 * time.Minute, false},
		"is refused":                 {&instance{prospect: Failing}, 11 * time.Minute, false},
		"votes, and fails its check": {&instance{prospect: Waiting, votes: true, fails: true}, 11 * time.Minute, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c.i.moveTo(InService).run(t, c.after)
				c.i.expect(t, c.waits)
			})
		})
	}
}

func TestLaunchIsCompletedForAVoterAfterARestartOfTheAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := new(instance).moveTo(InService)
		i.run(t, 15*time.Minute)
		i.expect(t, true)
		time.Sleep(3 * time.Minute)
		time.AfterFunc(9*time.Minute, func() { i.change(func() { i.votes = true }) })
		i.run(t, 9*time.Minute+3*time.Second)
		i.expect(t, false, InService)
	})
}

func TestLaunchOutlastsALateHookAndAnOutageOfTheAPI(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := &instance{target: InService, votes: true}
		time.AfterFunc(time.Minute, func() {
			i.change(func() { i.refusal = errors.New("throttled") })
			i.moveTo(InService)
		})
		time.AfterFunc(8*time.Minute, func() { i.change(func() { i.refusal = nil }) })
		i.run(t, 9*time.Minute)
		i.expect(t, false, InService)
		if n := strings.Count(i.log.String(), "throttled"); n != 1 {
			t.Errorf("the error is logged %d times", n)
		}
	})
}

func TestLaunchWithoutAHookIsSilentAndEnds(t *testing.T) {
	for _, votes := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			i := &instance{target: InService, votes: votes, prospect: Waiting}
			i.run(t, 24*time.Hour)
			if i.log.Len() > 0 || i.calls > 50 {
				t.Errorf("%d calls; logged %s", i.calls, &i.log)
			}
		})
	}
}

func TestInstanceOfARunningPoolIsLaunchedTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := new(instance).moveTo(Pool)
		time.AfterFunc(time.Hour, func() {
			i.expect(t, false, Pool)
			i.moveTo(InService)
		})
		time.AfterFunc(time.Hour+20*time.Minute, func() {
			i.expect(t, true, Pool)
			i.change(func() { i.votes = true })
		})
		i.run(t, 2*time.Hour)
		i.expect(t, false, Pool, InService)
	})
}

func TestOtherTargetsAreNotCompleted(t *testing.T) {
	for _, target := range []Target{Unknown, Pool, Aside, Ending} {
		synctest.Test(t, func(t *testing.T) {
			i := &instance{joined: true, votes: true}
			i.moveTo(target).run(t, time.Minute)
			if i.calls > 0 {
				t.Errorf("target %d: %d calls", target, i.calls)
			}
		})
	}
}

type blind struct{}

func (blind) Placement(context.Context) (Placement, error) {
	return Placement{}, errors.New("no answer")
}

func TestAdmit(t *testing.T) {
	for name, c := range map[string]struct {
		cloud           Placer
		strict, lenient bool
	}{
		"in service": {&instance{target: InService}, true, true},
		"unknown":    {&instance{target: Unknown}, false, true},
		"no answer":  {blind{}, false, true},
		"aside":      {&instance{target: Aside}, false, true},
		"pool":       {&instance{target: Pool}, false, false},
		"ending":     {&instance{target: Ending}, false, false},
	} {
		strict := Admit(t.Context(), c.cloud)
		lenient := AdmitUnlessStopping(t.Context(), c.cloud)
		if (strict == nil) != c.strict || (lenient == nil) != c.lenient {
			t.Errorf("%s: got %v and %v", name, strict, lenient)
		}
	}
}
