package host

import (
	"context"
	"time"
)

// checkPatience is how long a check of a sparing API waits for lookups. The agent notices no drift while it waits.
const checkPatience = 250 * time.Millisecond

// continueSearch looks up the tokens that are left, and leaves a long search to a goroutine. Until that search ends, it
// returns the root tokens that were found so far, or else the result from before it. The caller holds the lock.
func (a *API) continueSearch(ctx context.Context) (Tokens, error) {
	s := &a.search
	if !s.inBackground {
		if err := a.lookUpFor(ctx, checkPatience); err != nil {
			return Tokens{}, err
		}
	}
	found := s.found()
	if len(s.left) == 0 {
		return found, nil
	}
	if !s.inBackground {
		s.inBackground = true
		go a.finishSearch(context.WithoutCancel(ctx))
	}
	switch {
	case len(found.Roots) > 0:
		return found, nil
	case s.result != nil:
		return *s.result, nil
	}
	return Tokens{}, ErrSearching
}

// finishSearch ends when no token is left, or at the first error. It takes the lock for one lookup at a time, so that a
// check can begin a new search or end this one.
func (a *API) finishSearch(ctx context.Context) {
	for a.advanceSearch(ctx) {
	}
}

// advanceSearch looks up one token, and reports whether the search goes on.
func (a *API) advanceSearch(ctx context.Context) bool {
	s := &a.search
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.left) > 0 && a.lookUpNext(ctx) == nil {
		return true
	}
	s.inBackground = false
	a.answers.forget(tokensQuestion) // The next check reports the result, or repeats the lookup that failed.
	return false
}
