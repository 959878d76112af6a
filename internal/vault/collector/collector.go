// Package collector sizes the garbage collector of the server's Go runtime for a machine that runs nothing else.
//
// By default, Go collects whenever the heap has doubled, and leaves most of a machine's memory unused. A heap that may grow
// to five times the live data needs a quarter of those collections. A limit keeps that heap from outgrowing the machine.
package collector

import "fmt"

// EnvironmentFile is read by the server's unit, and contains the result of [Variables].
const EnvironmentFile = "/run/hostcheck/collector.env"

const (
	growthPercent = 400
	// limitPercent leaves the other memory to the system and to the cache of the server's database. A server with a higher
	// limit reads more from its disk than an untuned one. With this limit, the heap falls below Go's default size only when
	// the live data exceeds a quarter of the memory.
	limitPercent = 55
	leastMemory  = 1 << 30
)

// Variables returns the server's environment for a machine with so many bytes of memory, each variable as NAME=VALUE.
// It is empty if the machine has no memory to spare.
func Variables(memory uint64) []string {
	if memory < leastMemory {
		return nil
	}
	return []string{fmt.Sprintf("GOGC=%d", growthPercent), fmt.Sprintf("GOMEMLIMIT=%dMiB", Limit(memory)>>20)}
}

// Limit returns the bytes that the server's runtime tries to stay below, on a machine with so many bytes of memory.
func Limit(memory uint64) uint64 { return memory * limitPercent / 100 }
