package telemetry

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyAnIdleClusterRepeatsTheServersMetrics(t *testing.T) {
	for name, c := range map[string]struct {
		idleMinutes, size, wantFetches int
	}{
		"idle":               {idleMinutes: 60, size: 100, wantFetches: 6},
		"busy":               {size: 100, wantFetches: 60},
		"idle, and then not": {idleMinutes: 5, size: 100, wantFetches: 56},
		"a large page":       {idleMinutes: 60, size: maxIdlePage + 1, wantFetches: 60},
	} {
		synctest.Test(t, func(t *testing.T) {
			page := strings.Repeat("x", c.size)
			busyFrom := time.Now().Add(time.Duration(c.idleMinutes) * time.Minute)
			fetches := 0
			metrics := IdleMetrics{
				Fetch: func(context.Context) (io.ReadCloser, error) {
					fetches++
					return io.NopCloser(strings.NewReader(page)), nil
				},
				Unchanged: func(time.Time) bool { return time.Now().Before(busyFrom) },
			}
			for range 60 {
				if got := must.Get(io.ReadAll(must.Get(metrics.Page(t.Context())))); string(got) != page {
					t.Fatalf("%s: the page has %d bytes, want %d", name, len(got), c.size)
				}
				time.Sleep(time.Minute)
			}
			if fetches != c.wantFetches {
				t.Errorf("%s: %d fetches in an hour, want %d", name, fetches, c.wantFetches)
			}
		})
	}
}
