//go:build boot && slow

package boot

import (
	"bytes"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const statsPort = 8125

var statsBlock = fmt.Sprintf("telemetry {\n  statsd_address = \"%s:%d\"\n}\n", network.Host, statsPort)

// receiveStats listens at the address of [statsBlock]. The channel is closed when a figure of the agent has arrived.
func (s site) receiveStats(t *testing.T) <-chan struct{} {
	t.Helper()
	conn := must.Get(s.segment.ListenPacket(netip.AddrPortFrom(network.Host, statsPort)))
	arrived := make(chan struct{})
	go func() {
		packet := make([]byte, 64<<10)
		for {
			length, _, err := conn.ReadFrom(packet)
			if err != nil {
				return
			}
			if bytes.Contains(packet[:length], []byte("hostcheck")) {
				close(arrived)
				return
			}
		}
	}()
	return arrived
}

func awaitStats(t *testing.T, arrived <-chan struct{}) {
	select {
	case <-arrived:
	case <-time.After(answerTimeout):
		t.Error("no figure of the agent has arrived")
	}
}
