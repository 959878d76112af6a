//go:build slow

package load

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// BenchmarkIdleNode shows what the agents use while no client sends a request.
func BenchmarkIdleNode(b *testing.B) {
	r := newRoom(b)
	if r == nil {
		return
	}
	const length = time.Minute
	nodes := r.startHardened(production).nodes
	time.Sleep(20 * time.Second) // The agents finish their joins.
	before := []map[string]time.Duration{nodes[0].ProcessorTimes(), nodes[1].ProcessorTimes()}
	time.Sleep(length)
	for i, role := range []string{"the active node", "a standby"} {
		used := since(before[i], nodes[i].ProcessorTimes())
		benchtest.Report(b, benchtest.Row{What: "processor time of the idle agent of " + role, Took: used["hostcheck.service"],
			Peer: "a hundredth of a core", PeerTook: length / 100, Goal: 0.5})
		b.Log(used)
	}
}
