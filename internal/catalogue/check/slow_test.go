package check_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
)

// slowDigest reads for a number of seconds, once, and then asks something that needs its context.
type slowDigest struct {
	control.Resource
	seconds int64
	read    *atomic.Int64
}

func (s slowDigest) Verify(ctx context.Context, _ host.Host, _ control.Stage) []control.Observation {
	for s.read.Load() < s.seconds {
		time.Sleep(time.Second)
		s.read.Add(1)
	}
	if ctx.Err() != nil {
		return []control.Observation{{Outcome: control.Unknown}}
	}
	return []control.Observation{{Outcome: control.Pass}}
}

func TestControlHasTimeForAsLongAsADigestMakesProgress(t *testing.T) {
	whole := checktest.Compile(t, checktest.Profile())
	h := checktest.Node(t, whole)
	for name, c := range map[string]struct {
		visible int64 // the seconds in which there is progress
		want    control.Outcome
	}{
		"a slow read":       {90, control.Pass},
		"a read that hangs": {30, control.Unknown},
	} {
		synctest.Test(t, func(t *testing.T) {
			var read atomic.Int64
			slow := whole.Controls[0]
			slow.Stage, slow.Resources = control.StageBoot, []control.Resource{slowDigest{slow.Resources[0], 90, &read}}
			b := &baseline.Baseline{Profile: whole.Profile, Controls: []control.Control{slow}}
			var told []string
			r := check.Run(t.Context(), b, "digest", h, control.StageBoot, check.Options{
				Progress: func() int64 { return min(read.Load(), c.visible) },
				Slow:     func(id string) { told = append(told, id) },
			})
			if got := r.Controls[0]; got.Outcome != c.want || len(told) == 0 || told[0] != slow.ID {
				t.Errorf("%s: %s, %v; told %v", name, got.Outcome, got.Observations, told)
			}
			time.Sleep(time.Hour) // until the abandoned read has ended
		})
	}
}

// slowSearch is a host on which the search for keys takes a minute, and finds one.
type slowSearch struct {
	host.Host
	seconds *atomic.Int64
}

func (s slowSearch) ServerKeys(context.Context, keysearch.Scope) (keysearch.Result, error) {
	for range 60 {
		time.Sleep(time.Second)
		s.seconds.Add(1)
	}
	return keysearch.Result{Files: []keysearch.File{{Path: "/root/init.txt"}}}, nil
}

// noKeys fails if the search finds a file.
type noKeys struct{ control.Resource }

func (noKeys) Verify(ctx context.Context, h host.Host, _ control.Stage) []control.Observation {
	if found, _ := h.ServerKeys(ctx, keysearch.Scope{}); len(found.Files) > 0 {
		return []control.Observation{{Outcome: control.Fail}}
	}
	return []control.Observation{{Outcome: control.Pass}}
}

func TestSlowSearchForKeysIsNotRepeated(t *testing.T) {
	whole := checktest.Compile(t, checktest.Profile())
	h := slowSearch{checktest.Node(t, whole), new(atomic.Int64)}
	searching := whole.Controls[0]
	searching.Stage = control.StageBoot
	searching.Resources = []control.Resource{noKeys{searching.Resources[0]}}
	b := &baseline.Baseline{Profile: whole.Profile, Controls: []control.Control{searching}}
	synctest.Test(t, func(t *testing.T) {
		r := check.Run(t.Context(), b, "digest", h, control.StageBoot, check.Options{Progress: h.seconds.Load})

		if r.Controls[0].Outcome != control.Fail || r.Duration != time.Minute {
			t.Errorf("%s after %s, want a failure after one search of a minute", r.Controls[0].Outcome, r.Duration)
		}
	})
}
