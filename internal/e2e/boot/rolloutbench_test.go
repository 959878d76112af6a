//go:build boot && slow

package boot

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/lab"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// BenchmarkRollout replaces a cluster of three with another image. The floor is the sum of the new nodes' times from power on until they are
// unsealed, for which they need the cluster's data.
func BenchmarkRollout(b *testing.B) {
	if err := bake(b.Context(), recipe{name: "rollout", version: "2.0.0"}); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		c := newCluster(b, lab.ClusterOptions{Nodes: 3, Seal: lab.SealTransit, PerformanceMultiplier: 3})
		if err := c.Up(b.Context()); err != nil {
			b.Fatal(err)
		}
		var floor atomic.Int64
		var boots sync.WaitGroup
		r := rolloutTo(b, c, "rollout", func(name string) {
			boots.Go(func() {
				if awaitSeal(b.Context(), c, name, isUnsealed) == nil {
					floor.Add(int64(c.Node(name).Uptime()))
				}
			})
		})
		started := time.Now()
		r.Print = func(line string) { b.Logf("%3.0f s  %s", time.Since(started).Seconds(), line) }
		if err := r.Run(b.Context()); err != nil {
			b.Fatal(err)
		}
		took := time.Since(started)
		boots.Wait()
		benchtest.Report(b, benchtest.Row{What: "in guests: replace a cluster of three", Took: took, Peer: "three boots and catch-ups", PeerTook: time.Duration(floor.Load())})
	}
}
