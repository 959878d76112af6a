package host_test

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

const (
	lookupOf = "auth/token/lookup-accessor "
	// lookupTakes is how far each lookup of a busy server advances the agent's clock.
	lookupTakes = 100 * time.Millisecond
)

// busy is an agent whose server has 50 tokens, and is slow to look them up.
type busy struct {
	*agent
	api     *host.API
	lookups atomic.Int64
	skipped atomic.Int64 // time that passed between the checks
	// The lookup of the last token waits until release is called.
	waiting atomic.Int64
	release func()
}

func newBusy(t *testing.T) *busy {
	b := newBusyCommand(t)
	b.api.SearchInBackground()
	return b
}

// newBusyCommand returns one that ends after its check, as hostcheck verify does.
func newBusyCommand(t *testing.T) *busy {
	b := &busy{agent: newAgent(t)}
	b.api = apiOf(t, b.vault, "hvs.agent", b.clock)
	b.open = hostsOf(t, b.api)
	b.tokens(50)
	released := make(chan struct{})
	b.release = sync.OnceFunc(func() { close(released) })
	t.Cleanup(b.release)
	b.onRequest = func(path string) {
		if strings.HasPrefix(path, lookupOf) {
			b.lookups.Add(1)
		}
		if path == lookupOf+"a49" {
			b.waiting.Add(1)
			<-released
		}
	}
	return b
}

func (b *busy) clock() time.Time {
	return b.now.Add(time.Duration(b.lookups.Load())*lookupTakes + time.Duration(b.skipped.Load()))
}

func (b *busy) makeRoot(accessor string) {
	b.answer(lookupOf+accessor, `{"data":{"policies":["root"],"display_name":"`+accessor+`"}}`)
}

func (b *busy) check() (host.Tokens, error) { return b.open().Tokens(b.t.Context()) }

func (b *busy) expectSearching() {
	b.t.Helper()
	if tokens, err := b.check(); !errors.Is(err, host.ErrSearching) {
		b.t.Fatalf("got %+v, %v, want a search that is still running", tokens, err)
	}
}

func (b *busy) expectRoots(roots ...string) {
	b.t.Helper()
	if tokens, err := b.check(); err != nil || !slices.Equal(tokens.Roots, roots) {
		b.t.Fatalf("got %+v, %v, want the root tokens %q", tokens, err, roots)
	}
}

func (b *busy) awaitLastLookup() {
	b.t.Helper()
	eventually.True(b.t, "the search reaches the last token", time.Minute, func() bool { return b.waiting.Load() > 0 })
}

// awaitResult repeats the check without letting time pass, so a reused answer cannot satisfy it.
func (b *busy) awaitResult(count int, roots ...string) {
	b.t.Helper()
	eventually.True(b.t, "a check has the result of the search", time.Minute, func() bool {
		tokens, err := b.check()
		return err == nil && tokens.Count == count && slices.Equal(tokens.Roots, roots)
	})
}

func TestLongSearchGoesOnWithoutHoldingUpTheChecks(t *testing.T) {
	b := newBusy(t)
	b.expectSearching()
	b.awaitLastLookup()
	b.expectSearching()
	b.release()
	b.awaitResult(50)
	b.expectAsked("auth/token/accessors", 1, 1)
	if n := b.lookups.Load(); n != 50 {
		t.Errorf("50 tokens took %d lookups", n)
	}
}

func TestLongSearchDoesNotKeepAnEarlierPass(t *testing.T) {
	b := newBusy(t)
	b.tokens(1)
	b.expectRoots()

	b.tokens(50)
	b.makeRoot("a49")
	b.skipped.Add(int64(time.Hour))
	b.expectSearching()
	b.release()
	b.awaitResult(50, "a49")
}

func TestLongSearchReportsEachRootTokenBeforeItEnds(t *testing.T) {
	b := newBusy(t)
	b.makeRoot("a0")
	b.makeRoot("a20")
	b.expectRoots("a0")
	b.awaitLastLookup()
	b.expectRoots("a0", "a20")
}

func TestKnownRootTokenIsReportedDuringTheNextSearch(t *testing.T) {
	b := newBusy(t)
	b.release()
	b.tokens(1)
	b.answer("auth/token/accessors", `{"data":{"keys":["a20"]}}`)
	b.makeRoot("a20")
	b.expectRoots("a20")

	b.tokens(50)
	b.makeRoot("a20")
	b.skipped.Add(int64(time.Hour))
	b.expectRoots("a20")
	b.awaitResult(50, "a20")
}

func TestLongSearchReportsAFailedLookupAndContinuesAfterIt(t *testing.T) {
	b := newBusy(t)
	b.release()
	b.answer(lookupOf+"a30", `500 {"errors":["storage is broken"]}`)
	b.expectSearching()
	eventually.True(t, "a check reports the failure", time.Minute, func() bool {
		_, err := b.check()
		return err != nil && strings.Contains(hints.Render(err), "storage is broken")
	})

	b.tokens(50)
	b.skipped.Add(int64(time.Minute))
	b.awaitResult(50)
}

func TestLookupOfAnEarlierSearchDoesNotCountForTheNextOne(t *testing.T) {
	b := newBusy(t)
	b.expectSearching()
	b.awaitLastLookup()

	b.answer("auth/token/accessors", `{"data":{"keys":["a0","one"]}}`)
	b.activeSince(b.now.Add(-2 * time.Minute))
	b.expectSearching()
	b.release()
	b.awaitResult(2, "root")
}

func TestLongSearchRepeatsALookupThatFailedOnceAtTheNextCheck(t *testing.T) {
	b := newBusy(t)
	b.answer(lookupOf+"a49", `500 {"errors":["storage is broken"]}`)
	b.expectSearching()
	b.awaitLastLookup()
	b.skipped.Add(int64(3 * time.Minute))
	b.release()
	eventually.True(t, "a check repeats the lookup", time.Minute, func() bool {
		_, _ = b.check()
		return b.waiting.Load() > 1
	})
}

func TestKnownRootTokenIsReportedWhenARunningSearchBeginsAgain(t *testing.T) {
	b := newBusy(t)
	b.makeRoot("a20")
	b.expectSearching()
	b.awaitLastLookup()
	b.metrics(50, "prod_token_create_root 1\n")
	b.expectRoots("a20")
	b.expectAsked("auth/token/accessors", 2, 2)
}

func TestCommandThatEndsAfterItsCheckWaitsForTheSearch(t *testing.T) {
	b := newBusyCommand(t)
	b.release()
	b.makeRoot("a49")
	b.expectRoots("a49")
}

func TestCommandWhoseSearchTakesTooLongIsUnknown(t *testing.T) {
	b := newBusyCommand(t)
	b.release()
	b.tokens(200)
	if tokens, err := b.check(); err == nil || !strings.Contains(err.Error(), "of 200 tokens are not looked up yet") {
		t.Errorf("%+v, %v", tokens, err)
	}
}

func TestCommandWhoseSearchTakesTooLongReportsWhatItHasFound(t *testing.T) {
	b := newBusyCommand(t)
	b.release()
	b.tokens(200)
	b.makeRoot("a20")
	b.expectRoots("a20")
}

func TestLookupWithoutDataDoesNotClearAToken(t *testing.T) {
	a := newAgent(t)
	a.answer(lookupOf+"one", `{}`)
	if tokens, err := a.run(0); err == nil {
		t.Errorf("%+v", tokens)
	}
}
