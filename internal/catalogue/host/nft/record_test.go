//go:build record

package nft_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

var tree = flag.String("tree", "", "root tree of Debian with the firewall programs, for TestRecordFirewalls")

// firewalls are scripts that harden a host by the usual programs. Each lets others connect to port 8200.
var firewalls = map[string]string{
	"stock": ``,
	"nftables": `
sed 's/#tcp dport .*/tcp dport { 22, 8200 } ct state new accept/' /usr/share/doc/nftables/examples/workstation.nft | nft -f -`,
	"maps": `
nft -f - <<-END
	table inet filter {
		set clients { type ipv4_addr; flags interval; elements = { 192.0.2.0/25 }; }
		set links { type iface_index; elements = { "lo" }; }
		map services { type inet_service : verdict; flags interval; elements = { 22 : jump ssh, 8200-8209 : accept }; }
		counter hits { }
		chain ssh { ip saddr @clients accept; }
		chain input {
			type filter hook input priority filter; policy drop;
			ct state vmap { established : accept, related : accept, invalid : drop }
			iif @links accept
			meta l4proto ipv6-icmp accept
			fib daddr type != local drop
			fib saddr type { local, broadcast } drop
			meta pkttype != unicast drop
			tcp flags & (fin|syn|rst|ack) != syn drop
			counter name hits tcp dport vmap @services
			meta mark 0 ct direction original ct status ! dnat limit rate 5/second udp dport 53 accept
		}
		chain output { type filter hook output priority filter; policy accept; oifname vmap { "eth*" : goto out, "lo" : accept }; }
		chain out { ct state new reject with tcp reset; }
	}
END`,
	"ufw": `
sed -i 's/^IPT_SYSCTL=.*/IPT_SYSCTL=/' /etc/default/ufw
ufw allow 8200/tcp
ufw limit 22/tcp
ufw allow from 192.0.2.0/24 to any port 80,443 proto tcp
ufw --force enable`,
	"firewalld": `
mount -t tmpfs run /run
mkdir /run/dbus
dbus-daemon --system
firewall-offline-cmd --add-port=8200/tcp
firewalld --nofork --nopid &
until firewall-cmd --state; do sleep 1; done`,
	"iptables": `
for program in iptables ip6tables; do
	$program -P INPUT DROP
	$program -P OUTPUT DROP
	$program -A INPUT -i lo -j ACCEPT
	$program -A INPUT -p ipv6-icmp -j ACCEPT
	$program -A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
	$program -A INPUT -m pkttype --pkt-type multicast -j DROP
	$program -A INPUT -p tcp --syn -m multiport --dports 22,8200:8201 -m comment --comment "Vault" -j ACCEPT
	$program -A INPUT -p tcp -j REJECT --reject-with tcp-reset
	$program -A OUTPUT -o lo -j ACCEPT
	$program -A OUTPUT -p ipv6-icmp -j ACCEPT
	$program -A OUTPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
	$program -A OUTPUT -p udp --dport 53 -j ACCEPT
done
iptables -I INPUT -p udp ! -s 192.0.2.0/24 -j DROP
iptables -A INPUT -p udp --dport 53 -m addrtype --dst-type LOCAL -j ACCEPT`,
	"docker": `
iptables -P FORWARD DROP
iptables -N DOCKER
iptables -N DOCKER-USER
iptables -N DOCKER-ISOLATION-STAGE-1
iptables -A FORWARD -j DOCKER-USER
iptables -A FORWARD -j DOCKER-ISOLATION-STAGE-1
iptables -A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
iptables -A FORWARD -o docker0 -j DOCKER
iptables -A DOCKER -d 172.17.0.2/32 ! -i docker0 -o docker0 -p tcp --dport 8080 -j ACCEPT
iptables -A DOCKER-USER -j RETURN
iptables -A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT
iptables -A INPUT -p tcp ! --dport 8200 -i eth+ -j DROP
iptables -t nat -N DOCKER
iptables -t nat -A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER
iptables -t nat -A OUTPUT ! -d 127.0.0.0/8 -m addrtype --dst-type LOCAL -j DOCKER
iptables -t nat -A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE
iptables -t nat -A DOCKER -i docker0 -j RETURN
iptables -t nat -A DOCKER ! -i docker0 -p tcp --dport 8080 -j DNAT --to-destination 172.17.0.2:8080`,
}

// TestRecordFirewalls loads each firewall in a network namespace of its own, connects to it and from it, and writes
// testdata/firewalls. The programs change only the tree:
//
//	mmdebstrap --include=dbus,firewalld,iptables,nftables,procps,ufw bookworm /tmp/tree
//	go test -tags record -run TestRecordFirewalls ./internal/catalogue/host/nft -tree /tmp/tree
func TestRecordFirewalls(t *testing.T) {
	if *tree == "" {
		t.Fatal("-tree is required: see the comment of this test")
	}
	for name, script := range firewalls {
		t.Run(name, func(t *testing.T) {
			host, peer := connectedNamespaces(t)
			var f firewall
			host.Do(func() {
				// The namespace of processes ends firewalld with the script, before it could remove its rules.
				cmd := nstest.Command(t.Context(), nstest.Mount+nstest.PID+nstest.Options(" --mount-proc --root="+*tree), "sh", "-e")
				cmd.Stdin = strings.NewReader(script)
				if out, err := cmd.CombinedOutput(); err != nil {
					t.Errorf("%v\n%s", err, out)
				}
				var err error
				if f.Ruleset, err = nft.Read(t.Context()); err != nil {
					t.Error(err)
				}
			})
			for name, p := range connections() {
				from, to := peer, host
				if p.Hook == "output" || p.Interface == "lo" {
					from = host
				}
				if p.Hook == "output" {
					to = peer
				}
				if arrives(t, from, to, p) {
					f.Arrives = append(f.Arrives, name)
				}
			}
			slices.Sort(f.Arrives)
			content, err := json.MarshalIndent(f, "", " ")
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join("testdata", "firewalls", name+".json"), append(content, '\n'), 0o644); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// arrives makes a real connection, or sends a datagram.
func arrives(t *testing.T, from, to nstest.Network, p nft.Packet) bool {
	const patience = 500 * time.Millisecond
	address := netip.AddrPortFrom(p.Destination, p.Port).String()
	var server io.Closer
	var err error
	to.Do(func() {
		if p.Protocol == "udp" {
			server, err = net.ListenPacket("udp", address)
		} else {
			server, err = net.Listen("tcp", address)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	var client net.Conn
	from.Do(func() { client, err = net.DialTimeout(p.Protocol, address, patience) })
	if err != nil {
		return false
	}
	defer client.Close()
	datagrams, ok := server.(net.PacketConn)
	if !ok {
		return true
	}
	if _, err := client.Write([]byte("x")); err != nil { // refused by the output chain
		return false
	}
	if err := datagrams.SetReadDeadline(time.Now().Add(patience)); err != nil {
		t.Fatal(err)
	}
	_, _, err = datagrams.ReadFrom(make([]byte, 1))
	return err == nil
}

// connectedNamespaces joins two namespaces by an Ethernet link: a host, and a peer without a firewall.
func connectedNamespaces(t *testing.T) (host, peer nstest.Network) {
	host, peer = nstest.NewNetwork(t), nstest.NewNetwork(t)
	ip := func(n nstest.Network, arguments string) {
		n.Do(func() {
			if out, err := exec.Command("ip", strings.Fields(arguments)...).CombinedOutput(); err != nil {
				t.Errorf("ip %s: %v\n%s", arguments, err, out)
			}
		})
	}
	ip(host, "link add eth0 type veth peer name eth0 netns "+string(peer))
	for i, n := range []nstest.Network{peer, host} {
		ip(n, "link set lo up")
		ip(n, "link set eth0 up")
		ip(n, fmt.Sprintf("address add 192.0.2.%d/24 dev eth0", i+1))
		ip(n, fmt.Sprintf("address add 2001:db8::%d/64 dev eth0 nodad", i+1))
	}
	return host, peer
}
