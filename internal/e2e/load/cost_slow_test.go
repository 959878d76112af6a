//go:build slow

package load

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/loadtest"
)

const (
	// These two are for processor time.
	goalBesideDefault = 0.85
	goalBesidePlain   = 1.0
	latencyGoal       = 1.05
)

// BenchmarkHardening gives the same load in turns to three nodes, to a default install and to plain servers.
func BenchmarkHardening(b *testing.B) {
	r := newRoom(b)
	if r == nil {
		return
	}
	var sides []*side
	for _, c := range []*cluster{r.startHardened(production), r.startDefault(), r.startPlain()} {
		// No token expires, which would take the processors from the other clusters.
		sides = append(sides, c.side(loadtest.Prepare(b, c.root, time.Hour)))
	}
	compareClusters(b, sides)
}

func (c *cluster) side(work loadtest.Workload) *side {
	return newSide(c.name, c.root, work, c.nodes[0].ProcessorTimes)
}

func compareClusters(b *testing.B, sides []*side) {
	nodes, standard, plain := sides[0], sides[1], sides[2]
	rows := func(request string) []benchtest.Row {
		of := " a " + request
		return []benchtest.Row{
			nodes.compare(standard, request, "processor time for"+of, processorTime, goalBesideDefault),
			nodes.compare(plain, request, "processor time for"+of, processorTime, goalBesidePlain),
			nodes.compare(standard, request, "time at full load for"+of, pace, 0),
			nodes.compare(plain, request, "time at full load for"+of, pace, latencyGoal),
			nodes.compare(standard, request, "99th percentile of"+of, percentile99, latencyGoal),
			nodes.compare(plain, request, "99th percentile of"+of, percentile99, latencyGoal),
		}
	}
	race(b, sides, requestNames, rows)
	for _, s := range sides {
		if s.server.Health(b, "") != http.StatusOK {
			b.Fatalf("%s: another machine has become active, so requests were forwarded", s.name)
		}
		for _, request := range requestNames {
			b.Logf("%s, a %s: %s", s.name, request, profile(s.rounds[request]))
		}
	}
}

// profile divides the processor time for a request among the units.
func profile(rounds []round) (text string) {
	total := map[string]time.Duration{}
	var requests time.Duration
	for _, r := range rounds {
		requests += time.Duration(len(r.latencies))
		for unit, used := range r.used {
			total[unit] += used
		}
	}
	for _, unit := range slices.Sorted(maps.Keys(total)) {
		if each := total[unit] / requests; each >= 5*time.Microsecond {
			text += fmt.Sprintf("%s %d µs; ", unit, each.Microseconds())
		}
	}
	return text
}
