package host_test

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

// lookupTakes is how far each lookup of a busy server advances the agent's clock.
const lookupTakes = 100 * time.Millisecond

// busy is an agent whose server is slow to look up tokens.
type busy struct {
	*agent
	lookups atomic.Int64
	skipped atomic.Int64 // time that passed between the checks
}

func newBusy(t *testing.T) *busy {
	b := &busy{agent: newAgent(t)}
	b.open = member(t, b.vault, "hvs.agent", b.clock)
	b.onRequest = func(path string) {
		if strings.HasPrefix(path, "auth/token/lookup-accessor") {
			b.lookups.Add(1)
		}
	}
	return b
}

func (b *busy) clock() time.Time {
	return b.now.Add(time.Duration(b.lookups.Load())*lookupTakes + time.Duration(b.skipped.Load()))
}

func (b *busy) check() (host.Tokens, error) { return b.open().Tokens(b.t.Context()) }

func (b *busy) awaitLookups(n int64) {
	b.t.Helper()
	eventually.True(b.t, "the tokens are looked up", time.Minute, func() bool { return b.lookups.Load() >= n })
}

// awaitResult repeats the check without letting time pass, so a reused answer cannot satisfy it.
func (b *busy) awaitResult(count int, roots ...string) {
	b.t.Helper()
	eventually.True(b.t, "a check has the result of the search", time.Minute, func() bool {
		tokens, err := b.check()
		return err == nil && tokens.Count == count && slices.Equal(tokens.Roots, roots)
	})
}

func TestLongSearchGoesOnWithoutHoldingUpTheCheck(t *testing.T) {
	b := newBusy(t)
	b.tokens(50)
	if tokens, err := b.check(); !errors.Is(err, host.ErrSearching) {
		t.Fatalf("the check waited for five seconds of lookups: %+v, %v", tokens, err)
	}
	b.awaitLookups(50)
	b.awaitResult(50)
	b.expectAsked("auth/token/accessors", 1, 1)
	if n := b.lookups.Load(); n != 50 {
		t.Errorf("50 tokens took %d lookups", n)
	}
}

func TestLongSearchKeepsTheLastResultUntilItHasANewOne(t *testing.T) {
	b := newBusy(t)
	b.tokens(1)
	b.awaitResult(1)

	b.tokens(50)
	b.answer("auth/token/lookup-accessor a49", `{"data":{"policies":["root"],"display_name":"late"}}`)
	b.skipped.Add(int64(time.Hour))
	if tokens, err := b.check(); err != nil || tokens.Count != 1 {
		t.Fatalf("during the search: %+v, %v", tokens, err)
	}
	b.awaitResult(50, "late")
}

func TestLongSearchReportsARootTokenBeforeItEnds(t *testing.T) {
	b := newBusy(t)
	b.tokens(50)
	b.answer("auth/token/lookup-accessor a0", `{"data":{"policies":["root"],"display_name":"early"}}`)
	if tokens, err := b.check(); err != nil || !slices.Equal(tokens.Roots, []string{"early"}) {
		t.Errorf("%+v, %v", tokens, err)
	}
	b.awaitLookups(50)
}

func TestLongSearchThatFailsDoesNotKeepPassing(t *testing.T) {
	b := newBusy(t)
	b.tokens(1)
	b.awaitResult(1)

	b.tokens(50)
	b.answer("auth/token/lookup-accessor a30", `500 {"errors":["storage is broken"]}`)
	b.skipped.Add(int64(time.Hour))
	eventually.True(t, "a check reports the failure", time.Minute, func() bool {
		_, err := b.check()
		return err != nil && strings.Contains(err.Error(), "storage is broken")
	})

	b.tokens(50)
	b.awaitResult(50)
}

func TestResultOfAnotherTermIsNotKeptDuringASearch(t *testing.T) {
	b := newBusy(t)
	b.tokens(1)
	b.awaitResult(1)

	b.tokens(50)
	b.activeSince(b.now.Add(-2 * time.Minute))
	if tokens, err := b.check(); !errors.Is(err, host.ErrSearching) {
		t.Errorf("%+v, %v", tokens, err)
	}
	b.awaitResult(50)
}

func TestResultFromBeforeAnUnknownOneIsNotKeptDuringASearch(t *testing.T) {
	b := newBusy(t)
	b.tokens(1)
	b.awaitResult(1)

	b.metrics(100_000, "")
	b.skipped.Add(int64(time.Hour))
	if tokens, err := b.check(); err == nil {
		t.Fatalf("with too many tokens: %+v", tokens)
	}

	b.metrics(50, "")
	b.tokens(50)
	if tokens, err := b.check(); !errors.Is(err, host.ErrSearching) {
		t.Errorf("%+v, %v", tokens, err)
	}
	b.awaitResult(50)
}
