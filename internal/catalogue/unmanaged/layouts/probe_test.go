//go:build linux

package layouts

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// origin is an address of another machine, with the host's address in the same network. See networks in common.sh.
type origin struct{ machine, source, target string }

var origins = []origin{
	{"lan", "203.0.113.3", "203.0.113.2"},
	{"lan", "203.0.113.4", "203.0.113.2"},
	{"lan", "2001:db8:1::3", "2001:db8:1::2"},
	{"vpn", "100.64.0.3", "100.64.0.2"},
	{"vpn", "2001:db8:2::3", "2001:db8:2::2"},
}

// probedPorts are those that the layouts use, one that a test may open later, and one that nobody uses.
var probedPorts = []uint16{22, 2222, 8200, 8201, 8300, 8443, 8500, 9999}

// patience is how long a packet may take until it counts as dropped. The kernel answers it without any process.
const patience = 2 * time.Second

// waysIn contains each way by which something gets through the host's firewall or sshd. The value is false for a port
// on which nothing listens.
type waysIn map[string]bool

// waysIn connects from every origin to every port, and logs in to every account of a person.
func (m *machine) waysIn() waysIn {
	m.t.Helper()
	found := waysIn{}
	var mutex sync.Mutex
	var probes sync.WaitGroup
	for _, o := range origins {
		for _, port := range probedPorts {
			probes.Go(func() {
				connection, err := m.dial(o, "tcp", port)
				if err == nil {
					connection.Close()
				}
				if err == nil || errors.Is(err, syscall.ECONNREFUSED) {
					mutex.Lock()
					defer mutex.Unlock()
					found[fmt.Sprintf("%s %s tcp %d", o.machine, o.source, port)] = err == nil
				}
			})
		}
	}
	probes.Wait()
	for _, o := range []origin{origins[0], origins[3]} {
		if !found[o.machine+" "+o.source+" tcp 22"] {
			continue
		}
		script := fmt.Sprintf(`for name in $(awk -F: 'length($2) > 1 { print $1 }' /etc/passwd); do
			if logs_in %s %s "$name"; then echo "$name"; fi
		done`, o.machine, o.target)
		for name := range strings.FieldsSeq(m.run(script)) {
			found[name+" logs in from "+o.machine] = true
		}
	}
	return found
}

// require fails unless some ways are open, so that a test does not compare two hosts that nobody reaches.
func (w waysIn) require(t *testing.T, ways ...string) {
	t.Helper()
	for _, way := range ways {
		if !w[way] {
			t.Fatalf("the host is not set up as intended: %q is missing in %q", way, slices.Sorted(maps.Keys(w)))
		}
	}
}

// requireSame fails if anything gets in that did not before, or if a way to a service or an account is gone.
func (w waysIn) requireSame(t *testing.T, after waysIn) {
	t.Helper()
	for _, way := range slices.Sorted(maps.Keys(after)) {
		if _, before := w[way]; !before {
			t.Errorf("the fixes opened: %s", way)
		}
	}
	for _, way := range slices.Sorted(maps.Keys(w)) {
		if w[way] && !after[way] {
			t.Errorf("the fixes closed: %s", way)
		}
	}
}

// dial connects from another machine to the host. The port of a protocol without ports is ignored.
func (m *machine) dial(o origin, network string, port uint16) (net.Conn, error) {
	return m.dialWithin(patience, o, network, port)
}

func (m *machine) dialWithin(wait time.Duration, o origin, network string, port uint16) (connection net.Conn, err error) {
	source := net.ParseIP(o.source)
	dialer, target := net.Dialer{Timeout: wait}, netip.AddrPortFrom(netip.MustParseAddr(o.target), port).String()
	switch network {
	case "tcp":
		dialer.LocalAddr = &net.TCPAddr{IP: source}
	case "udp":
		dialer.LocalAddr = &net.UDPAddr{IP: source}
	default:
		target = o.target
	}
	m.inNetwork(o.machine, func() { connection, err = dialer.Dial(network, target) })
	return connection, err
}

// inNetwork calls f in the network namespace of another machine, or of the host itself if the name is empty. The sockets
// that f opens stay there.
func (m *machine) inNetwork(name string, f func()) {
	file := fmt.Sprintf("/proc/%d/ns/net", m.first)
	if name != "" {
		file = fmt.Sprintf("/proc/%d/root/run/netns/%s", m.first, name)
	}
	nstest.Network(file).Do(f)
}
