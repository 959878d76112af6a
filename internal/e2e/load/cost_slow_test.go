//go:build slow

package load

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/loadtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

const (
	rounds      = 5
	roundLength = 4 * time.Second
	pause       = 500 * time.Millisecond // in which a cluster finishes the work of its round
	costGoal    = 1.05
)

// BenchmarkHardening gives the same load in turns to three nodes and to three plain servers. All of them keep their files
// in memory, so no disk hides a difference.
func BenchmarkHardening(b *testing.B) {
	r := newRoom(b)
	if r == nil {
		return
	}
	nodes := r.startHardened()
	plain := r.startPlain()
	// No token expires, which would take the processors from the other cluster.
	ours := loadtest.Prepare(b, nodes.root, time.Hour).Each()
	theirs := loadtest.Prepare(b, plain, time.Hour).Each()

	for i, request := range ours {
		var own, peer series
		active := startProfile(nodes.nodes[0])
		standby := startProfile(nodes.nodes[1])
		must.NoError(b, os.Truncate(plainAudit, 0))
		for range rounds {
			own.add(loadtest.Run(b, nodes.root.URL, roundLength, request))
			time.Sleep(pause)
			peer.add(loadtest.Run(b, plain.URL, roundLength, theirs[i]))
			time.Sleep(pause)
		}
		if nodes.root.Health(b, "") != http.StatusOK || plain.Health(b, "") != http.StatusOK {
			b.Fatal("another node has become active, so requests were forwarded")
		}
		benchtest.Report(b, benchtest.Row{
			What: fmt.Sprintf("a %s on three nodes, %d a second", request.Name, own.rate()), Took: benchtest.Median(own.pace),
			Peer: fmt.Sprintf("plain servers, %d a second", peer.rate()), PeerTook: benchtest.Median(peer.pace), Goal: costGoal})
		benchtest.Report(b, benchtest.Row{What: "the 99th percentile of a " + request.Name, Took: benchtest.Median(own.p99),
			Peer: "plain servers", PeerTook: benchtest.Median(peer.p99), Goal: costGoal})
		active.report(b, "the active node for a "+request.Name, own.requests)
		standby.report(b, "a standby for a "+request.Name, own.requests)
		b.Logf("a %s adds %d bytes to the audit file", request.Name, must.Get(os.Stat(plainAudit)).Size()/int64(peer.requests))
	}
}

// series collects the rounds of one cluster.
type series struct {
	requests  int
	pace, p99 []time.Duration
}

func (s *series) add(r loadtest.Result) {
	s.requests += r.Requests
	s.pace = append(s.pace, r.Took/time.Duration(r.Requests))
	s.p99 = append(s.p99, r.P99)
}

func (s *series) rate() int { return int(time.Second / benchtest.Median(s.pace)) }

// profile divides the processor time of a node among its units.
type profile struct {
	node   *world.Node
	before map[string]time.Duration
}

func startProfile(n *world.Node) profile { return profile{n, n.ProcessorTimes()} }

func (p profile) report(b *testing.B, what string, requests int) {
	now := p.node.ProcessorTimes()
	each := func(unit string) time.Duration { return (now[unit] - p.before[unit]) / time.Duration(requests) }
	benchtest.Report(b, benchtest.Row{What: "processor time of " + what, Took: each(world.WholeNode)})
	for _, unit := range slices.Sorted(maps.Keys(now)) {
		if unit != world.WholeNode && each(unit) >= time.Microsecond {
			b.Logf("%6d µs %s", each(unit).Microseconds(), unit)
		}
	}
}
