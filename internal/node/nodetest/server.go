package nodetest

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

// FreePort is [porttest.Reserve].
func FreePort(t testing.TB, _ string) int { return porttest.Reserve(t) }

// Eventually retries until there is no error, and fails the test with the last one after limit.
func Eventually(t testing.TB, what string, limit time.Duration, try func() error) {
	t.Helper()
	var err error
	for end := time.Now().Add(limit); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if err = try(); err == nil {
			return
		}
	}
	t.Fatalf("%s: not within %s: %v", what, limit, err)
}
