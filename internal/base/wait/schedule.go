package wait

import (
	"context"
	"iter"
	"time"
)

// A Schedule states when attempts are made. Create it with [Every] or [Backoff]. Its methods return changed copies.
type Schedule struct {
	first   time.Duration
	longest time.Duration
	factor  float64
	jitter  bool
	delayed bool
	limited bool
	limit   time.Duration
	times   int
	after   func(time.Duration) <-chan time.Time
}

// Every returns a schedule with the same pause after each attempt.
func Every(pause time.Duration) Schedule {
	return Backoff(pause, pause, 1)
}

// Backoff returns a schedule whose pauses grow by a factor, from first to longest.
func Backoff(first, longest time.Duration, factor float64) Schedule {
	return Schedule{first: first, longest: longest, factor: factor, after: time.After}
}

// For ends the schedule with the first attempt that finishes after the limit. Unlike a context's deadline, the limit
// interrupts nothing, so the caller sees what has happened during the last pause.
func (s Schedule) For(limit time.Duration) Schedule {
	s.limited = true
	s.limit = limit
	return s
}

// Times ends the schedule after n attempts. n must be positive.
func (s Schedule) Times(n int) Schedule {
	s.times = n
	return s
}

// Jittered applies [Jitter] to each pause.
func (s Schedule) Jittered() Schedule {
	s.jitter = true
	return s
}

// Delayed adds a pause before the first attempt.
func (s Schedule) Delayed() Schedule {
	s.delayed = true
	return s
}

// WithTimer makes the pauses with another function than [time.After].
func (s Schedule) WithTimer(after func(time.Duration) <-chan time.Time) Schedule {
	s.after = after
	return s
}

// An Attempt is one turn of a loop over [Schedule.Attempts].
type Attempt struct {
	// Number counts from 1.
	Number int
	// Pause is the pause that follows this attempt, without jitter.
	Pause time.Duration

	final bool
	end   time.Time
}

// Last reports whether the schedule has run out by now, so that no attempt follows. It ignores the context.
func (a Attempt) Last() bool {
	timeIsOver := !a.end.IsZero() && time.Now().After(a.end)
	return a.final || timeIsOver
}

// Attempts yields until the schedule runs out or the context ends. Unless the schedule is delayed, the first attempt is
// made even if the context has ended, so that the caller always has a result.
func (s Schedule) Attempts(ctx context.Context) iter.Seq[Attempt] {
	return func(yield func(Attempt) bool) {
		a := Attempt{Pause: s.first}
		if s.limited {
			a.end = time.Now().Add(s.limit)
		}
		if s.delayed && s.sleep(ctx, s.first) != nil {
			return
		}
		for {
			a.Number++
			a.final = a.Number == s.times
			if !yield(a) || a.Last() {
				return
			}
			if s.sleep(ctx, a.Pause) != nil {
				return
			}
			a.Pause = min(time.Duration(float64(a.Pause)*s.factor), s.longest)
		}
	}
}

// Retry calls try until it returns nil or the attempts end, and returns its last result. If there was no attempt, it
// returns the context's error.
func (s Schedule) Retry(ctx context.Context, try func() error) error {
	var last error
	for range s.Attempts(ctx) {
		last = try()
		if last == nil {
			return nil
		}
	}
	if last == nil {
		return ctx.Err()
	}
	return last
}

func (s Schedule) sleep(ctx context.Context, d time.Duration) error {
	if s.jitter {
		d = Jitter(d)
	}
	return receive(ctx, s.after(d))
}
