package network

import (
	"net"
	"net/netip"
	"strings"
	"testing"
)

func TestProxyConnectsOnlyToMachines(t *testing.T) {
	n := newNetwork(t)
	g := newGuest(t, n, "node-1")
	g.serveEcho(t, 8200)
	if _, err := n.Lease("off", 0); err != nil {
		t.Fatal(err)
	}
	proxy, err := n.Proxy()
	if err != nil {
		t.Fatal(err)
	}
	own := strings.TrimPrefix(proxy, "http://")
	for request, want := range map[string]string{
		"CONNECT node-1.lab:8200":                       "200 OK\r\n\r\nhello",
		"CONNECT " + g.lease.Address.String() + ":8200": "200 OK\r\n\r\nhello",
		"CONNECT node-1.lab:22":                         "502",
		"CONNECT off.lab:8200":                          "502",
		"CONNECT 10.0.2.99:8200":                        "502",
		"CONNECT node-2.lab:8200":                       "403",
		"CONNECT " + own:                                "403",
		"GET http://node-1.lab:8200/":                   "403",
	} {
		conn, err := net.Dial("tcp", own)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Write([]byte(request + " HTTP/1.1\r\nHost: x\r\n\r\n")); err != nil {
			t.Fatal(err)
		}
		got := make([]byte, 1024)
		length, err := conn.Read(got)
		if got = got[:length]; err == nil && strings.Contains(string(got), " 200 ") {
			var echo []byte
			echo, err = converse(conn, []byte("hello"))
			got = append(got, echo...)
		}
		if conn.Close(); err != nil || !strings.HasPrefix(string(got), "HTTP/1.1 "+want) {
			t.Errorf("%s: got %q, %v, want %q", request, got, err, want)
		}
	}
}

func TestMachineIsReachedAtItsOldAddressUntilItUsesANewReservation(t *testing.T) {
	n := newNetwork(t)
	g := newGuest(t, n, "node-1")
	g.serveEcho(t, 8200)
	n.Reserve("node-1", netip.MustParseAddr("10.0.2.99"), g.lease.MAC)
	dial, known := n.dialerFor(g.lease.Address.String() + ":8200")
	if !known {
		t.Fatal("the proxy refuses the old address")
	}
	conn, err := dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
}
