package cluster

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestJoinOutlastsANewActiveNodeBeforeTheLastShare(t *testing.T) {
	forEachProduct(t, func(t *testing.T, p product) {
		w := newWorld(t, p, false)
		first := w.add("first").start().answering()
		first.initialize()
		w.quickVoters(first)
		second := w.add("second")
		unit := underSystemd(t, second)
		second.answering()
		var restarts atomic.Int32
		j, seen := second.joiner(second.identity(first), w.withRoot, func(o *Options) {
			o.Limits.Unseal = waitLong
			o.Restart = func(context.Context) error {
				restarts.Add(1)
				unit.kill()
				return nil
			}
		})
		done := make(chan error, 1)
		go func() { done <- j.Once(t.Context()) }()
		awaitHolders := func(joins int) {
			eventually.True(t, "it waits for key holders", waitLong, func() bool {
				return strings.Count(seen.names(), string(Join)) == joins && strings.Contains(j.Status().Reason, "key holders")
			})
		}
		awaitHolders(1)

		first.kill()
		first.start().answering().unseal()
		awaitHolders(2)
		second.unseal()
		must.NoError(t, <-done)
		if restarts.Load() != 1 {
			t.Errorf("the server was restarted %d times", restarts.Load())
		}
	})
}
