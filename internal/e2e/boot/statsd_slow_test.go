//go:build boot && slow

package boot

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

// stats are the names of the figures that came by StatsD, by the machine that sent them.
type stats struct{ lines chan statsLine }

type statsLine struct {
	from netip.Addr
	text string
}

// receiveStats listens on the lab's own host for StatsD.
func receiveStats(t *testing.T, c *vmcluster.Cluster, port uint16) *stats {
	t.Helper()
	conn, err := c.Network().ListenPacket(netip.AddrPortFrom(network.Host, port))
	if err != nil {
		t.Fatal(err)
	}
	s := &stats{make(chan statsLine, 4096)}
	go func() {
		for buffer := make([]byte, 64<<10); ; {
			length, from, err := conn.ReadFrom(buffer)
			if err != nil {
				return
			}
			address, err := netip.ParseAddrPort(from.String())
			if err != nil {
				continue
			}
			for line := range strings.Lines(string(buffer[:length])) {
				select {
				case s.lines <- statsLine{address.Addr().Unmap(), line}:
				default: // nobody looks yet, and what comes again need not be kept
				}
			}
		}
	}()
	return s
}

// require waits for figures of so many machines whose names hold the text.
func (s *stats) require(t *testing.T, name string, from netip.Prefix, machines int) {
	t.Helper()
	seen := map[netip.Addr]string{}
	for deadline := time.After(2 * time.Minute); len(seen) < machines; {
		select {
		case line := <-s.lines:
			if from.Contains(line.from) && strings.Contains(line.text, name) {
				seen[line.from] = line.text
			}
		case <-deadline:
			t.Fatalf("figures of %d machines came, want %d: %v", len(seen), machines, seen)
		}
	}
	t.Logf("StatsD: %v", seen)
}
