// Package eventually lets a test wait for a condition. A limit only ends a test that would otherwise hang, so it should
// be generous enough for a busy machine.
package eventually

import (
	"testing"
	"time"
)

// The pause between two attempts is a twentieth of the time waited so far, within these bounds. A short wait thus ends
// promptly, and a long wait does not slow down what it waits for.
const (
	shortestPause = 5 * time.Millisecond
	longestPause  = time.Second
)

// Within reports whether a condition becomes true within the limit. It checks the condition at least once.
func Within(limit time.Duration, holds func() bool) bool {
	return poll(shortestPause, longestPause, limit, holds)
}

// Every is like [Within] with a fixed pause, for a condition that is expensive to check or whose delay is measured.
func Every(pause, limit time.Duration, holds func() bool) bool {
	return poll(pause, pause, limit, holds)
}

func poll(shortest, longest, limit time.Duration, holds func() bool) bool {
	begin := time.Now()
	for !holds() {
		waited := time.Since(begin)
		if waited >= limit {
			return false
		}
		time.Sleep(min(max(waited/20, shortest), longest))
	}
	return true
}

// True waits until a condition is true, and ends the test after the limit.
func True(t testing.TB, what string, limit time.Duration, holds func() bool) {
	t.Helper()
	if !Within(limit, holds) {
		t.Fatalf("%s: not within %s", what, limit)
	}
}

// Succeeds repeats an attempt until it returns nil. After the limit, it ends the test with the last error.
func Succeeds(t testing.TB, what string, limit time.Duration, try func() error) {
	t.Helper()
	var err error
	succeeded := Within(limit, func() bool {
		err = try()
		return err == nil
	})
	if !succeeded {
		t.Fatalf("%s: not within %s: %v", what, limit, err)
	}
}
