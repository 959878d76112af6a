package listener

import (
	"net"
	"net/netip"
	"testing"
)

func TestOnlyAnotherMachineReachesTheNode(t *testing.T) {
	address := func(text string) net.Addr { return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(text)) }
	for _, tt := range []struct {
		from, to string
		want     bool
	}{
		{"10.0.0.9:40000", "10.0.0.1:9811", true},
		{"[2001:db8::9]:40000", "[2001:db8::1]:9811", true},
		{"10.0.0.1:40000", "10.0.0.1:9811", false},
		{"[::ffff:10.0.0.1]:40000", "10.0.0.1:9811", false},
		{"127.0.0.2:40000", "10.0.0.1:9811", false},
		{"10.0.0.1:40000", "127.0.0.1:9811", false},
		{"[::1]:40000", "[::1]:9811", false},
	} {
		if got := crossesNetwork(address(tt.from), address(tt.to)); got != tt.want {
			t.Errorf("from %s to %s: got %t", tt.from, tt.to, got)
		}
	}
}
