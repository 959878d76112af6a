package host

import (
	"context"
	"time"
)

// checkPatience is how long a check of the agent begins further lookups. The agent notices no drift meanwhile.
const checkPatience = 250 * time.Millisecond

// SearchInBackground lets a long search for root tokens go on between the checks of a sparing API. Call it before the
// first check, and only in a program that repeats its checks.
func (a *API) SearchInBackground() { a.search.mayUseBackground = true }

// continueSearch looks up the tokens that are left, and leaves a long search to a goroutine. Until that search ends, it
// returns the root tokens that were found so far, or else [ErrSearching]. The caller holds the lock.
func (a *API) continueSearch(ctx context.Context) (Tokens, error) {
	s := &a.search
	if !s.inBackground {
		if err := a.lookUpFor(ctx, checkPatience); err != nil {
			return Tokens{}, err
		}
	}
	isComplete := len(s.left) == 0
	if !isComplete && !s.inBackground {
		s.inBackground = true
		go a.finishSearch(context.WithoutCancel(ctx), s.left[0])
	}
	if !isComplete && len(s.roots) == 0 {
		return Tokens{}, ErrSearching
	}
	return s.found(), nil
}

// finishSearch ends when no token is left, or at the first error. It does not hold the lock during a request, so that
// no check waits for it.
func (a *API) finishSearch(ctx context.Context, token accessor) {
	for goesOn := true; goesOn; {
		token, goesOn = a.advanceSearch(a.lookUp(ctx, token))
	}
}

// advanceSearch records a lookup of the goroutine, and returns the token to look up next.
func (a *API) advanceSearch(l lookup) (next accessor, goesOn bool) {
	s := &a.search
	s.mu.Lock()
	defer s.mu.Unlock()
	// A check may have ended the search during the request, or begun another one.
	isWanted := len(s.left) > 0 && s.left[0] == l.token
	var err error
	if isWanted {
		err = s.record(l)
	}
	s.inBackground = err == nil && len(s.left) > 0
	if l.isRoot || !s.inBackground {
		a.answers.forget(tokensQuestion) // The next check reports the news, or repeats the lookup that failed.
	}
	if !s.inBackground {
		return accessor{}, false
	}
	return s.left[0], true
}
