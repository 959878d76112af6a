package wait

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestUntil(t *testing.T) {
	errFirst, errCause := errors.New("not yet"), errors.New("stopped")
	tries := 0
	if err := Until(t.Context(), time.Microsecond, func(context.Context) error {
		if tries++; tries < 3 {
			return errFirst
		}
		return nil
	}); err != nil || tries != 3 {
		t.Errorf("%d tries, error %v; want success at the third", tries, err)
	}

	ctx, cancel := context.WithCancelCause(t.Context())
	tries = 0
	err := Until(ctx, time.Microsecond, func(ctx context.Context) error {
		if tries++; tries == 1 {
			return errFirst
		}
		cancel(errCause)
		return ctx.Err()
	})
	if !errors.Is(err, errCause) || !errors.Is(err, errFirst) || errors.Is(err, context.Canceled) {
		t.Errorf("error %v, want the cause and the error before the end", err)
	}
}

func TestAttemptsFollowTheSchedule(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		schedule Schedule
		timeout  time.Duration
		want     []time.Duration
		ends     time.Duration
		runsOut  bool
	}{
		"until the context ends":       {Every(2 * s), 5 * s, []time.Duration{0, 2 * s, 4 * s}, 5 * s, false},
		"once more after the limit":    {Every(2 * s).For(3 * s), time.Hour, []time.Duration{0, 2 * s, 4 * s}, 4 * s, true},
		"a limit in the past":          {Every(s).For(-s), time.Hour, []time.Duration{0}, 0, true},
		"a limit of zero is a limit":   {Every(s).For(0), time.Hour, []time.Duration{0, s}, s, true},
		"growing pauses":               {Backoff(s, 3*s, 2).Times(5), time.Hour, []time.Duration{0, s, 3 * s, 6 * s, 9 * s}, 9 * s, true},
		"delayed":                      {Every(s).Delayed().Times(2), time.Hour, []time.Duration{s, 2 * s}, 2 * s, true},
		"an ended context":             {Every(0), 0, []time.Duration{0}, 0, false},
		"an ended context and a delay": {Every(s).Delayed(), 0, nil, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
				defer cancel()
				began := time.Now()
				var got []time.Duration
				for a := range c.schedule.Attempts(ctx) {
					got = append(got, time.Since(began))
					wantLast := c.runsOut && len(got) == len(c.want)
					if a.Number != len(got) || a.Last() != wantLast {
						t.Errorf("attempt %d has the number %d, and Last is %v", len(got), a.Number, a.Last())
					}
				}
				if !slices.Equal(got, c.want) || time.Since(began) != c.ends {
					t.Errorf("attempts at %v and the end at %v, want %v and %v", got, time.Since(began), c.want, c.ends)
				}
			})
		})
	}
}

func TestJitteredPausesDifferWithinAQuarter(t *testing.T) {
	var pauses []time.Duration
	record := func(d time.Duration) <-chan time.Time {
		pauses = append(pauses, d)
		return time.After(0)
	}
	for range Every(4 * time.Second).Jittered().WithTimer(record).Times(200).Attempts(t.Context()) {
	}
	shortest := slices.Min(pauses)
	longest := slices.Max(pauses)
	if shortest < 3*time.Second || longest > 5*time.Second || shortest == longest {
		t.Errorf("the pauses range from %v to %v", shortest, longest)
	}
}

func TestRetryReturnsTheLastResult(t *testing.T) {
	results := []error{io.EOF, io.ErrClosedPipe, nil}
	for times, want := range map[int]error{1: io.EOF, 2: io.ErrClosedPipe, 9: nil} {
		tries := 0
		err := Every(0).Times(times).Retry(t.Context(), func() error {
			tries++
			return results[tries-1]
		})
		if !errors.Is(err, want) {
			t.Errorf("at most %d attempts: %v, want %v", times, err, want)
		}
	}
}

func TestEndedContextIsNoSuccess(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := Every(0).Delayed().Retry(ctx, func() error { return nil }); !errors.Is(err, context.Canceled) {
		t.Errorf("Retry without an attempt: %v", err)
	}
	if err := Sleep(ctx, time.Hour); !errors.Is(err, context.Canceled) {
		t.Errorf("Sleep: %v", err)
	}
}
