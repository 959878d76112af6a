//go:build slow

package load

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/loadtest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

const (
	leastRounds = 8
	mostRounds  = 12 // keeps make bench within an hour
	pacedLength = 2 * time.Second
	fullLength  = time.Second
	pause       = 200 * time.Millisecond // in which a cluster finishes the work of its turn
)

var requestNames = []string{"read", "write", "login"}

// side is one of the clusters or servers that take turns.
type side struct {
	name   string
	server *servertest.Client
	pacer  loadtest.Pacer
	work   map[string]loadtest.Request
	used   func() map[string]time.Duration // processor time so far, by unit
	rounds map[string][]round
}

func newSide(name string, server *servertest.Client, work loadtest.Workload, used func() map[string]time.Duration) *side {
	s := &side{name: name, server: server, pacer: loadtest.NewPacer(server), used: used,
		work: map[string]loadtest.Request{}, rounds: map[string][]round{}}
	for _, request := range work.Each() {
		s.work[request.Name] = request
	}
	return s
}

// round is one turn at the fixed rate, and one at full load.
type round struct {
	latencies []time.Duration
	used      map[string]time.Duration
	full      loadtest.Result
}

func (s *side) takeTurn(b *testing.B, request string, perSecond int) round {
	var r round
	before := s.used()
	r.latencies = s.pacer.Run(b, perSecond, pacedLength, s.work[request])
	time.Sleep(pause)
	r.used = since(before, s.used())
	r.full = loadtest.Run(b, s.server.URL, fullLength, s.work[request])
	time.Sleep(pause)
	return r
}

func since(before, now map[string]time.Duration) map[string]time.Duration {
	for unit := range now {
		now[unit] = max(now[unit]-before[unit], 0) // A unit that has started again counts from zero.
	}
	return now
}

// race repeats shuffled rounds until no interval of a request's rows contains its goal, and reports the rows. The fixed
// rate is half of what the last side serves at full load.
func race(b *testing.B, sides []*side, requests []string, rows func(request string) []benchtest.Row) {
	rates := map[string]int{}
	for _, request := range requests {
		for _, s := range sides {
			s.pacer.Run(b, 1000, 2*loadtest.Connections*time.Millisecond, s.work[request]) // opens the connections
			warmUp := loadtest.Run(b, s.server.URL, 2*fullLength, s.work[request])
			rates[request] = int(float64(warmUp.Requests) / warmUp.Took.Seconds() / 2)
		}
	}
	open := slices.Clone(requests)
	for done := 1; done <= mostRounds && len(open) > 0; done++ {
		for _, i := range rand.Perm(len(open) * len(sides)) {
			request := open[i/len(sides)]
			s := sides[i%len(sides)]
			s.rounds[request] = append(s.rounds[request], s.takeTurn(b, request, rates[request]))
		}
		open = slices.DeleteFunc(open, func(request string) bool {
			return done >= leastRounds && !slices.ContainsFunc(rows(request), benchtest.Row.IsUndecided)
		})
	}
	for _, request := range requests {
		b.Logf("%d rounds with %d of a %s a second", len(sides[0].rounds[request]), rates[request], request)
		for _, row := range rows(request) {
			benchtest.Report(b, row)
		}
	}
}

func (s *side) compare(peer *side, request, what string, figure func([]round) time.Duration, goal float64) benchtest.Row {
	return benchtest.Compare(benchtest.Row{What: what, Peer: peer.name, Goal: goal}, s.rounds[request], peer.rounds[request], figure)
}

// processorTime is what the whole active machine uses for a request at the fixed rate.
func processorTime(rounds []round) time.Duration {
	var used, requests time.Duration
	for _, r := range rounds {
		used += r.used[world.WholeNode]
		requests += time.Duration(len(r.latencies))
	}
	return used / requests
}

// pace is the inverse of the requests a second at full load.
func pace(rounds []round) time.Duration {
	var took, requests time.Duration
	for _, r := range rounds {
		took += r.full.Took
		requests += time.Duration(r.full.Requests)
	}
	return took / requests
}

// percentile99 is that of all requests at the fixed rate.
func percentile99(rounds []round) time.Duration {
	var all []time.Duration
	for _, r := range rounds {
		all = append(all, r.latencies...)
	}
	slices.Sort(all)
	return all[len(all)*99/100]
}
