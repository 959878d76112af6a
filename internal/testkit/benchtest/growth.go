package benchtest

import (
	"fmt"
	"runtime"
	"testing"
	"time"
)

// Growth reports time and allocated memory of an operation at its usual size and at ten times that. what has a verb for the size: "read %d processes".
// prepare makes an input of a size, which exists until its benchmark ends, and returns the operation.
func Growth(b *testing.B, what string, usual int, prepare func(b *testing.B, size int) func()) {
	b.Helper()
	// Sorting, caches and the garbage collector add a little to ten times; quadratic work would be a hundred.
	const linear = 15
	var peer cost
	b.Run(fmt.Sprint(usual), func(b *testing.B) { peer = measure(b, prepare(b, usual)) })
	b.Run(fmt.Sprint(10*usual), func(b *testing.B) {
		large := measure(b, prepare(b, 10*usual))
		if peer.took == 0 {
			return // -bench selects this size alone
		}
		Report(b, Row{
			What: fmt.Sprintf(what+" (%.1f MiB)", 10*usual, large.mebibytes), Took: large.took,
			Peer: fmt.Sprintf("a tenth (%.1f MiB)", peer.mebibytes), PeerTook: peer.took, Goal: linear,
		})
	})
}

type cost struct {
	took      time.Duration
	mebibytes float64
}

func measure(b *testing.B, run func()) cost {
	run() // fills caches
	var before, after runtime.MemStats
	var times []time.Duration
	runtime.ReadMemStats(&before)
	for b.Loop() {
		times = append(times, Time(run))
	}
	runtime.ReadMemStats(&after)
	return cost{Median(times), float64(after.TotalAlloc-before.TotalAlloc) / float64(len(times)) / (1 << 20)}
}
