package pxe

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/insomniacslk/dhcp/dhcpv4"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
)

// ip runs commands of ip(8), one on each line.
func ip(commands string) error {
	cmd := exec.Command("ip", "-batch", "-")
	cmd.Stdin = strings.NewReader(commands + "\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// host is another network namespace, whose eth0 is connected to a bridge in the test's own.
type host struct{ nstest.Network }

func newHost(t *testing.T, name, bridge, address string) host {
	t.Helper()
	h := host{nstest.NewNetwork(t)}
	h.plug(t, "eth0", address, name, bridge)
	return h
}

// plug gives the host an interface, whose other end becomes a port of the bridge.
func (h host) plug(t *testing.T, device, address, port, bridge string) {
	t.Helper()
	own, err := os.Open("/proc/thread-self/ns/net") // the main thread may be a host's
	must.NoError(t, err)
	defer own.Close()
	h.do(t, func() error {
		return ip(fmt.Sprintf("link add %s up type veth peer name %s netns /proc/%d/fd/%d\naddress add %s dev %[1]s",
			device, port, os.Getpid(), own.Fd(), address))
	})
	must.NoError(t, ip("link set "+port+" master "+bridge+" up"))
}

// do calls f in the namespace, where the sockets and processes that f creates stay.
func (h host) do(t *testing.T, f func() error) {
	t.Helper()
	h.Do(func() { must.NoError(t, f()) })
}

// dnsmasq starts Debian's DHCP server on a host, and waits until it is ready.
func (h host) dnsmasq(t *testing.T, arguments ...string) {
	t.Helper()
	cmd := exec.Command("dnsmasq", append([]string{"--no-daemon", "--conf-file=/dev/null", "--port=0", "--no-ping",
		"--leasefile-ro"}, arguments...)...)
	h.Do(func() { proctest.Start(t, cmd).AwaitOutput(t, "started") })
}

// firmware is the DHCP client of a host.
type firmware struct {
	*testing.T
	net.PacketConn
}

func (h host) firmware(t *testing.T) firmware {
	f := firmware{T: t}
	h.do(t, func() (err error) {
		f.PacketConn, err = listen("eth0", netip.MustParseAddrPort("0.0.0.0:68"))
		return err
	})
	t.Cleanup(func() { f.Close() })
	return f
}

// exchange repeats a request until a number of servers have replied, and returns all replies by their server.
func (f firmware) exchange(request *dhcpv4.DHCPv4, to string, servers int) map[string]*dhcpv4.DHCPv4 {
	f.Helper()
	request.SetBroadcast()
	replies := map[string]*dhcpv4.DHCPv4{}
	for attempt := 0; attempt == 0 || len(replies) < servers; attempt++ {
		if attempt == 100 {
			f.Fatalf("only these replies have come: %v", replies)
		}
		_, err := f.WriteTo(request.ToBytes(), net.UDPAddrFromAddrPort(netip.MustParseAddrPort(to)))
		must.NoError(f, err)
		must.NoError(f, f.SetReadDeadline(time.Now().Add(200*time.Millisecond)))
		for buffer := make([]byte, largestPacket); ; {
			length, _, err := f.ReadFrom(buffer)
			if err != nil {
				break
			}
			if reply, err := dhcpv4.FromBytes(buffer[:length]); err == nil && reply.TransactionID == request.TransactionID {
				replies[reply.ServerIdentifier().String()] = reply
			}
		}
	}
	return replies
}

const (
	everybody   = "255.255.255.255:67"
	site, proxy = "192.0.2.1", "192.0.2.2"
)

// startProxy creates two networks, and starts the proxy on the first.
func startProxy(t *testing.T) Config {
	t.Helper()
	must.NoError(t, ip("link add rack up type bridge\naddress add "+proxy+"/24 dev rack\n"+
		"link add office up type bridge\naddress add 198.51.100.2/24 dev office"))
	config := configFor(files)
	config.Interface, config.Address, config.Files = "rack", netip.Addr{}, fstest.MapFS{files.UEFI: {Data: []byte("MZ")}}
	server, err := Listen(config)
	must.NoError(t, err)
	t.Cleanup(func() { server.Close() })
	return config
}

func TestProxyWorksBesideTheSitesServer(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	startProxy(t)
	newHost(t, "site", "rack", site+"/24").dnsmasq(t, "--dhcp-range=192.0.2.100,192.0.2.120")
	machine := newHost(t, "machine", "rack", "192.0.2.50/24")
	f := machine.firmware(t)

	offers := f.exchange(discover(t, pxeClient, 7), everybody, 2)
	if offers[site].YourIPAddr.IsUnspecified() || !offers[proxy].YourIPAddr.IsUnspecified() {
		t.Errorf("offers: %v", offers)
	}
	request := dhcpv4.WithMessageType(dhcpv4.MessageTypeRequest)
	acks := f.exchange(discover(t, pxeClient, 7, request, dhcpv4.WithOption(dhcpv4.OptServerIdentifier(net.ParseIP(site))),
		dhcpv4.WithOption(dhcpv4.OptRequestedIPAddress(offers[site].YourIPAddr))), everybody, 1)
	if len(acks) != 1 || acks[site].MessageType() != dhcpv4.MessageTypeAck {
		t.Errorf("replies to the request for the address: %v", acks)
	}
	ack := f.exchange(discover(t, pxeClient, 7, request), proxy+":4011", 1)[proxy]
	machine.do(t, func() error {
		got, err := exec.Command("curl", "-sS", "--noproxy", "*",
			fmt.Sprintf("tftp://%s/%s", ack.ServerIPAddr, ack.BootFileName)).CombinedOutput()
		if string(got) != "MZ" {
			return fmt.Errorf("the boot file is %q: %v", got, err)
		}
		return nil
	})

	if offers := f.exchange(discover(t, pxeClient, 7, dhcpv4.WithHwAddr(theirs)), everybody, 1); offers[proxy] != nil {
		t.Error("an unknown machine got an answer")
	}
	elsewhere := newHost(t, "desk", "office", "198.51.100.50/24").firmware(t)
	if offers := elsewhere.exchange(discover(t, pxeClient, 7), everybody, 0); len(offers) > 0 {
		t.Error("a request on another interface got an answer")
	}
}

func TestProxyAnswersThroughARealRelay(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	startProxy(t)
	router := newHost(t, "router", "rack", "192.0.2.254/24")
	must.NoError(t, ip("link add remote up type bridge\nroute add 203.0.113.0/24 via 192.0.2.254"))
	router.plug(t, "eth1", "203.0.113.1/24", "uplink", "remote")
	router.dnsmasq(t, "--dhcp-relay=203.0.113.1,"+proxy)
	f := newHost(t, "machine", "remote", "203.0.113.50/24").firmware(t)
	if offer := f.exchange(discover(t, httpClient, 16), everybody, 1)[proxy]; offer.BootFileName != files.HTTP {
		t.Error(offer.Summary())
	}
}

func TestListenExplainsWhatIsWrong(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	config := startProxy(t)
	must.NoError(t, ip("address add 198.51.100.3/24 dev office\nlink add bare up type bridge\nlink add idle type bridge"))
	for name, want := range map[string]string{
		"rack":   "another DHCP or TFTP server",
		"eth9":   "one of: lo, ",
		"office": "[198.51.100.2 198.51.100.3]",
		"bare":   "no IPv4 address",
		"idle":   "is down",
	} {
		config.Interface = name
		if _, err := Listen(config); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	config.Interface, config.Address = "office", netip.MustParseAddr("198.51.100.3")
	for range 2 { // Close frees the ports
		server, err := Listen(config)
		must.NoError(t, err)
		must.NoError(t, server.Close())
	}
}
