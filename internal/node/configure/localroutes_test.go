package configure_test

import (
	"net"
	"net/netip"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// A server that listens on all addresses of the node can be reached at an address that no interface has.
func TestAcceptAddresses(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	server, err := net.Listen("tcp", ":0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	_, port, _ := net.SplitHostPort(server.Addr().String())
	connect := func(address string) error {
		conn, err := net.Dial("tcp", net.JoinHostPort(address, port))
		if err == nil {
			conn.Close()
		}
		return err
	}
	for _, address := range []string{"10.0.0.9", "2001:db8::9"} {
		if connect(address) == nil {
			t.Fatalf("%s is local before it is added", address)
		}
	}
	for range 2 { // hostcheck configure can run again
		if err := configure.AcceptAddresses(prefixes("10.0.0.9/32", "2001:db8::/96", "127.0.0.1/32")); err != nil {
			t.Fatal(err)
		}
	}
	for _, address := range []string{"10.0.0.9", "2001:db8::9"} {
		if err := connect(address); err != nil {
			t.Error(err)
		}
	}
	if connect("10.0.0.8") == nil {
		t.Error("10.0.0.8 is local too")
	}
}

func TestRunAcceptsVirtualIPs(t *testing.T) {
	o, _, _ := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), config+"virtual_ips = [\"10.0.0.9\"]\n", "node.example"))
	var got []netip.Prefix
	o.Accept = func(addresses []netip.Prefix) error { got = addresses; return nil }
	if _, err := configure.Run(t.Context(), o); err != nil || !slices.Equal(got, prefixes("10.0.0.9/32")) {
		t.Errorf("%v, %v", got, err)
	}
}

func prefixes(list ...string) []netip.Prefix {
	var out []netip.Prefix
	for _, s := range list {
		out = append(out, netip.MustParsePrefix(s))
	}
	return out
}
