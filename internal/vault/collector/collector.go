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
	// The reserve is for the kernel, the agent, plugins, and the cached pages of the server's database.
	reserveShare = 4 // one in so many bytes
	leastReserve = 512 << 20
)

// Variables returns the server's environment for a machine with so many bytes of memory, each variable as NAME=VALUE.
// It is empty if the machine has no memory to spare.
func Variables(memory uint64) []string {
	if memory < 2*leastReserve {
		return nil
	}
	limit := memory - max(memory/reserveShare, leastReserve)
	return []string{fmt.Sprintf("GOGC=%d", growthPercent), fmt.Sprintf("GOMEMLIMIT=%dMiB", limit>>20)}
}
