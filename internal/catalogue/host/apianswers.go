package host

import (
	"context"
	"net/http"
	"reflect"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// askInterval is how long an answer of the server is reused.
	askInterval = 5 * time.Minute
	// standbyInterval is how long a standby reuses an answer. The answers are those of the whole cluster, so the
	// active node reports a change sooner.
	standbyInterval = 30 * time.Minute
	// methodsPerInterval is the number of auth methods for which the interval is extended once more: each of them adds
	// about a kilobyte to the audit log.
	methodsPerInterval = 10
)

// answers are the last answers that a sparing API has received, by question.
type answers struct {
	mu   sync.Mutex
	last map[string]answer
}

// answer is a value or an error. Errors are kept too, since a refused request is audited like any other.
type answer struct {
	value any
	err   error
	at    time.Time // when it was asked for
	since time.Time // since when the value has been the same, or the question has failed
}

// lasts returns how long the answer is reused. A failed question is repeated at once, and then at intervals that double.
func (r answer) lasts(standby bool) time.Duration {
	steady := r.at.Sub(r.since)
	autopilot, isAutopilot := r.value.(Autopilot)
	mayBeNew := isAutopilot && autopilot.Voters == 1 // The bootstrap is about to configure autopilot.
	if r.err != nil || mayBeNew {
		return min(steady, askInterval)
	}
	interval := askInterval
	if standby {
		interval = standbyInterval
		if isAutopilot && !autopilot.Healthy { // which usually passes, as after a join
			interval = min(max(steady, askInterval), standbyInterval)
		}
	}
	if methods, ok := r.value.([]AuthMethod); ok {
		interval *= time.Duration(1 + len(methods)/methodsPerInterval)
	}
	return interval
}

func (s *answers) get(question string) (answer, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, ok := s.last[question]
	return r, ok
}

func (s *answers) set(question string, value any, err error, at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := answer{value: value, err: err, at: at, since: at}
	if old, ok := s.last[question]; ok && (old.err == nil) == (err == nil) && reflect.DeepEqual(old.value, value) {
		r.since = old.since
	}
	if s.last == nil {
		s.last = map[string]answer{}
	}
	s.last[question] = r
}

func (s *answers) forget(question string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.last, question)
}

// spared returns a function that asks like ask, but for a sparing API only when the last answer has run out.
func spared[T any](question string, ask func(*API, context.Context) (T, error)) func(*API, context.Context) (T, error) {
	return func(a *API, ctx context.Context) (T, error) {
		if !a.sparing {
			return ask(a, ctx)
		}
		if last, ok := a.answers.get(question); ok && a.holds(ctx, last) {
			return last.value.(T), last.err
		}
		asked := a.now()
		value, err := ask(a, ctx)
		if vault.StatusCode(err) == http.StatusForbidden && a.refused != nil {
			a.refused()
		}
		if err != nil && (ctx.Err() != nil || vault.NotForwarded(err)) { // no active node has refused anything
			a.answers.forget(question)
		} else {
			a.answers.set(question, value, err, asked)
		}
		return value, err
	}
}

// holds reports whether an answer can still be used.
func (a *API) holds(ctx context.Context, r answer) bool {
	age := a.now().Sub(r.at)
	if age < r.lasts(false) || a.cannotHaveChanged(r) {
		return true
	}
	if age >= r.lasts(true) {
		return false
	}
	l, err := a.leadership(ctx)
	return err == nil && l.standby()
}

// cannotHaveChanged is false for what can change without a request: a failure, a member's recovery, a token's expiry.
func (a *API) cannotHaveChanged(r answer) bool {
	if r.err != nil {
		return false
	}
	switch value := r.value.(type) {
	case Autopilot:
		return value.Healthy && len(value.Unhealthy) == 0 && a.unchanged(r.at)
	case Tokens: // The search may be older than the answer. Its caller holds the lock.
		return len(value.Roots) == 0 && a.unchanged(a.search.listed)
	}
	return a.unchanged(r.at)
}
