package outbound

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/google/nftables"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// medianTime is the usual time of one call.
func medianTime(count int, f func()) time.Duration {
	times := make([]time.Duration, count)
	for i := range times {
		start := time.Now()
		f()
		times[i] = time.Since(start)
	}
	return benchtest.Median(times)
}

// BenchmarkNewConnection compares a connection to one of 1,000 open addresses with a connection that egress =
// ["0.0.0.0/0"] allows in a ruleset without the filter. The link has no latency, so the ratio is the worst case.
func BenchmarkNewConnection(b *testing.B) {
	w := newWorld(b)
	if w == nil {
		return
	}
	plain := *w.Firewall
	plain.Filter, plain.Outbound = nil, slices.Clone(plain.Outbound)
	for i := range plain.Outbound {
		plain.Outbound[i].Unrestricted = false
	}
	var services []netip.AddrPort
	for i := range 1000 {
		services = append(services, netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 18, byte(i >> 8), byte(i)}), 443))
	}
	connect := func() {
		c, err := net.Dial("tcp", "198.18.0.7:443")
		must.NoError(w.t, err)
		c.(*net.TCPConn).SetLinger(0)
		c.Close()
	}
	var ratios []float64
	var without time.Duration
	for range 15 {
		w.Load(&plain)
		c := new(nftables.Conn)
		must.NoError(w.t, c.SetAddElements(set("egress4"), []nftables.SetElement{{Key: make([]byte, 4)}}))
		must.NoError(w.t, c.Flush())
		without = medianTime(500, connect)
		w.Load(w.Firewall)
		must.NoError(w.t, new(sets).allow(slices.Clone(services), time.Minute))
		ratios = append(ratios, float64(medianTime(500, connect))/float64(without))
	}
	b.ReportMetric(float64(without.Microseconds()), "µs-without")
	b.ReportMetric(100*(benchtest.Median(ratios)-1), "%-added")
}

// BenchmarkThousandNames reports how much the process grows, with the test's DNS server and client in it, and how long
// a lookup of a new address takes with and without the resolver.
func BenchmarkThousandNames(b *testing.B) {
	w := newWorld(b)
	if w == nil {
		return
	}
	names := map[string][]uint16{}
	for i := range 1000 {
		names[fmt.Sprintf("host-%d.example.net", i)] = []uint16{443}
	}
	next := 0
	lookUp := func() {
		next++
		_, err := net.LookupHost(fmt.Sprintf("host-%d.example.net", next%1000))
		must.NoError(w.t, err)
	}
	resident := func() float64 {
		status, err := os.ReadFile("/proc/self/status")
		must.NoError(w.t, err)
		kib, err := strconv.ParseFloat(string(regexp.MustCompile(`RssAnon:\s*(\d+)`).FindSubmatch(status)[1]), 64)
		must.NoError(w.t, err)
		return kib / 1024
	}
	debug.FreeOSMemory()
	before := resident()
	w.plan(names)
	stop := w.start(0)
	b.ReportMetric(float64(medianTime(3000, lookUp).Microseconds()), "µs/lookup")
	b.ReportMetric(resident()-before, "MiB")
	stop()
	b.ReportMetric(float64(medianTime(1000, lookUp).Microseconds()), "µs/direct-lookup")
}
