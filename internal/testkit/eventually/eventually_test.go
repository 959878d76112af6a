package eventually

import (
	"fmt"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

type recorder struct {
	testing.TB
	failures []string
}

func (r *recorder) Fatalf(format string, arguments ...any) {
	r.failures = append(r.failures, fmt.Sprintf(format, arguments...))
}

func TestOnlyConditionsThatNeverHoldFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &recorder{TB: t}
		ready := time.Now().Add(time.Minute)
		True(r, "late", time.Minute, func() bool { return !time.Now().Before(ready) })
		True(r, "false", time.Minute, func() bool { return false })
		Succeeds(r, "at once", 0, func() error { return nil })
		Succeeds(r, "failing", time.Minute, func() error { return io.EOF })
		want := []string{"false: not within 1m0s", "failing: not within 1m0s: EOF"}
		if !slices.Equal(r.failures, want) {
			t.Errorf("got %q, want %q", r.failures, want)
		}
	})
}
