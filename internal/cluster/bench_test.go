package cluster

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

// BenchmarkJoin measures the time from the first response of a server's API until it is a voter, with a transit seal: by the joiner, and by the server's own
// retry_join. It logs when the joiner enters each state.
func BenchmarkJoin(b *testing.B) {
	for _, p := range products(b) {
		b.Run(p.name, func(b *testing.B) {
			w := newWorld(b, p, true)
			first := w.add("first").start().answering()
			first.initialize()
			nodes := 0
			measure := func(config string, join func(*member)) time.Duration {
				nodes++
				m := w.add(fmt.Sprintf("node-%d", nodes)).start(config)
				eventually.True(b, "the server responds", time.Minute, func() bool { _, err := readState(context.Background(), m.asked()); return err == nil })
				took := benchtest.Time(func() { join(m) })
				if _, err := first.root().Logical().Write("sys/storage/raft/remove-peer", map[string]any{"server_id": m.id}); err != nil {
					b.Fatal(err)
				}
				m.kill()
				return took
			}
			byJoiner := func(m *member) {
				j, seen := m.joiner(m.identity(first), w.withRoot, func(o *Options) { o.Limits = DefaultLimits })
				began, last, spans := time.Now(), State(""), ""
				seen.on = func(s Status) {
					if s.State != last {
						last, spans = s.State, spans+fmt.Sprintf(" %s %.1f", s.State, time.Since(began).Seconds())
					}
				}
				if err := j.Once(b.Context()); err != nil {
					b.Fatalf("%v: %s", err, seen.names())
				}
				b.Log("seconds until" + spans)
			}
			retryJoin := fmt.Sprintf("retry_join {\n leader_api_addr = %q\n leader_tls_servername = %q\n leader_ca_cert_file = \"%s/ca.crt\"\n }", first.url(), first.ServerName, first.dir)
			var ours, theirs []time.Duration
			for b.Loop() {
				ours = append(ours, measure("", byJoiner))
				theirs = append(theirs, measure(retryJoin, func(m *member) {
					eventually.True(b, "the node is a voter", time.Minute, func() bool { return w.raft(first)[m.id].Voter })
				}))
			}
			benchtest.Report(b, benchtest.Row{What: "running server to voter, " + p.name, Took: benchtest.Median(ours), Peer: "`retry_join`", PeerTook: benchtest.Median(theirs)})
		})
	}
}
