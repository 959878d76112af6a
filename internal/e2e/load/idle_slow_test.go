//go:build slow

package load

import (
	"testing"
	"time"
)

// BenchmarkIdleNode shows what the units of a standby use while no client sends a request. Unlike BenchmarkIdle, its agent
// has a systemd and a server to examine.
func BenchmarkIdleNode(b *testing.B) {
	r := newRoom(b)
	if r == nil {
		return
	}
	const seconds = 60
	nodes := r.startHardened().nodes
	time.Sleep(20 * time.Second) // The agents finish their joins.
	standby := startProfile(nodes[1])
	time.Sleep(seconds * time.Second)
	standby.report(b, "an idle standby in a second", seconds)
}
