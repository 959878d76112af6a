//go:build linux

package layouts

import (
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// unusedPort is the port of a service that was started by mistake.
const unusedPort = 9999

// echo answers on a port of a machine, by TCP and by UDP.
func (m *machine) echo(name string, port int) {
	m.t.Helper()
	var stream *net.TCPListener
	var datagrams *net.UDPConn
	var err error
	m.inNetwork(name, func() { stream, err = net.ListenTCP("tcp", &net.TCPAddr{Port: port}) })
	must.NoError(m.t, err)
	m.t.Cleanup(func() { stream.Close() })
	m.inNetwork(name, func() { datagrams, err = net.ListenUDP("udp", &net.UDPAddr{Port: port}) })
	must.NoError(m.t, err)
	m.t.Cleanup(func() { datagrams.Close() })
	go func() {
		for {
			_, from, err := datagrams.ReadFrom(make([]byte, 1))
			if err != nil {
				return
			}
			datagrams.WriteTo([]byte{0}, from)
		}
	}()
}

// requireArrival sends a real packet. It waits long only for an answer that it expects, so load cannot fail it.
func (m *machine) requireArrival(o origin, protocol string, port uint16, want bool) {
	m.t.Helper()
	wait := 100 * time.Millisecond
	if want {
		wait = 20 * time.Second
	}
	connection, err := m.dialWithin(wait, o, protocol, port)
	if err == nil {
		// While the socket is open, no later packet gets its port and counts as a part of this connection.
		m.t.Cleanup(func() { connection.Close() })
	}
	if err == nil && protocol == "udp" {
		connection.SetDeadline(time.Now().Add(wait))
		connection.Write([]byte{0})
		_, err = connection.Read(make([]byte, 1))
	}
	if arrived := err == nil; arrived != want {
		m.t.Errorf("%v to %s port %d: arrived is %t, want %t: %v", o, protocol, port, arrived, want, err)
	}
}

// requireVerdictsOfTheKernel compares the evaluation of the host's rules with real packets from every origin.
func (m *machine) requireVerdictsOfTheKernel() {
	m.t.Helper()
	var rules nft.Ruleset
	var err error
	m.inNetwork("", func() { rules, err = nft.Read(m.t.Context()) })
	must.NoError(m.t, err)
	var probes sync.WaitGroup
	for _, o := range origins {
		for _, p := range []nft.Packet{{Protocol: "tcp", Port: 8200}, {Protocol: "tcp", Port: unusedPort}, {Protocol: "udp", Port: unusedPort}} {
			p.Hook = "input"
			p.Interface = map[string]string{"lan": "eth1", "vpn": "wg0"}[o.machine]
			p.Source = netip.MustParseAddr(o.source)
			p.Destination = netip.MustParseAddr(o.target)
			decision := rules.Evaluator().Decide(p)
			if decision.Verdict == nft.Undecided {
				m.t.Errorf("%+v is undecided: %s", p, decision.Rule)
			}
			probes.Go(func() { m.requireArrival(o, p.Protocol, p.Port, decision.Verdict == nft.Accepted) })
		}
	}
	probes.Wait()
}

// forward makes the host a router, as a container runtime does.
func (m *machine) forward() {
	m.t.Helper()
	var err error
	m.inNetwork("", func() { err = os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0) })
	must.NoError(m.t, err)
}

func TestFirewallsAreExaminedFromEverySide(t *testing.T) {
	t.Parallel()
	hostcheck := buildHostcheck(t)
	type step struct {
		script string
		want   control.Outcome
		says   string
	}
	for name, steps := range map[string][]step{
		"ufw": {
			{"with_ufw; ufw limit 22/tcp; ufw allow from 203.0.113.0/24 to any port 8200; ufw --force enable", control.Pass, ""},
			{"ufw allow from 203.0.113.4", control.Pass, "exception for 203.0.113.4"},
			{"ufw allow from 2001:db8:2::/64", control.Fail, "2001:db8:2::/64 on wg0"},
			{"ufw allow from 203.0.113.0/24", control.Fail, "203.0.113.0/24 on eth1"},
		},
		"firewalld": {
			{"with_firewalld; firewall-cmd --add-port=8200/tcp", control.Pass, ""},
			{"firewall-cmd --zone=trusted --add-source=2001:db8:1::/64", control.Fail, "2001:db8:1::/64 on eth1"},
			{"firewall-cmd --zone=trusted --add-interface=wg0", control.Fail, "IPv4 on wg0"},
		},
		"nftables": {
			{"only 'th dport 53 accept' 'ip6 nexthdr tcp tcp dport 8200 accept' 'ip protocol { tcp, udp } th dport 8200 accept'", control.Pass, ""},
			{"only 'ip saddr vmap { 203.0.113.3 : drop, 100.64.0.0/10 : accept }'", control.Fail, "100.64.0.0/10 on wg0"},
			{`only; nft 'add set inet filter s { type ipv4_addr . inet_service; flags interval; elements = { 203.0.113.0/24 . 8200 }; }'
				nft add rule inet filter input ip saddr . tcp dport @s accept`, control.Pass, ""},
			{`only accept; nft 'add chain inet filter early { type filter hook prerouting priority mangle; }'
				nft 'add rule inet filter early meta l4proto { tcp, udp } th dport != 8200 ct state new drop'`, control.Pass, "early"},
			{`ip link add tailscale0 up type veth; ip address add 100.99.0.1/32 dev tailscale0
				only 'iifname tailscale0 meta nfproto ipv4 accept'`, control.Fail, "IPv4 on tailscale0"},
		},
		"iptables without ip6tables": {{"with_iptables; iptables -P INPUT DROP", control.Fail, "fe80::/64 on eth0"}},
		"security groups": {
			{"in_sysfs class dmi/id/sys_vendor 'Amazon EC2'", control.Unknown, "a firewall of AWS may deny it"},
			{"only 'tcp dport 8200 accept'", control.Pass, ""},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := start(t, hostcheck, withoutServer, "unsound")
			m.run("ip address add fe80::2/64 dev eth0 nodad") // The kernel adds its own only after a while.
			m.listen(":8200")
			m.echo("", unusedPort)
			for _, s := range steps {
				t.Log(s.script)
				m.run(s.script)
				requireOutcome(t, m.verify(), "network-default-deny", s.want, s.says)
				m.requireVerdictsOfTheKernel()
			}
		})
	}
}

func TestRulesThatOnlyLookClosedLetRealPacketsIn(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), withoutServer, "unsound")
	m.echo("", unusedPort)
	for script, says := range map[string]string{
		"only 'tcp dport { 7000-10000, 20000-23000 } accept'":                   "6002 open tcp ports",
		"only 'meta l4proto tcp limit rate over 1/hour burst 1 packets accept'": "after earlier packets",
		`only; nft 'add set inet filter seen { type ipv4_addr; flags dynamic; }
			add rule inet filter input ip saddr @seen accept
			add rule inet filter input update @seen { ip saddr }'`: "@seen accept",
	} {
		m.run(script)
		requireOutcome(t, m.verify(), "network-default-deny", control.Fail, says)
		m.requireArrival(origins[0], "tcp", unusedPort, true)
	}
}

// The ways between the machine lan and a container.
var (
	intoContainer  = origin{"lan", "203.0.113.3", "172.17.0.2"}
	outOfContainer = origin{"box", "172.17.0.2", "203.0.113.3"}
)

// loadProposal runs the commands that a fix for the hook forward has as comments.
func (m *machine) loadProposal(d *report.Document, id string) {
	m.t.Helper()
	findings(d, func(have string, o report.Observation) {
		if have != id {
			return
		}
		if command.MatchString(o.Fix) {
			m.t.Errorf("the fix could cut a container off:\n%s", o.Fix)
		}
		m.run(strings.ReplaceAll(o.Fix, "\n# ", "\n"))
	})
}

func TestDockersChainsBypassUfw(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), "container", "docker")
	lan := origins[0]
	m.forward()
	m.echo("box", unusedPort)
	m.echo("lan", unusedPort)
	m.run("with_ufw; ufw default deny outgoing; ufw --force enable; docker_chains; publish 0/0 443 8200; publish 127.0.0.1 8080 9999")
	m.requireArrival(lan, "tcp", 443, true)
	m.requireArrival(lan, "tcp", 8080, false)
	m.requireArrival(intoContainer, "tcp", unusedPort, false)
	m.requireArrival(outOfContainer, "tcp", unusedPort, true)
	d := m.verify()
	requireOutcome(t, d, "network-default-deny", control.Pass, "hook forward")
	requireOutcome(t, d, "firewall-outbound", control.Fail, "DOCKER-FORWARD")

	m.loadProposal(d, "firewall-outbound")
	m.run("publish 0/0 8081 9999")
	m.requireArrival(lan, "tcp", 443, true)
	m.requireArrival(lan, "tcp", 8081, true)
	m.requireArrival(outOfContainer, "tcp", unusedPort, false)
	d = m.verify()
	requireOutcome(t, d, "network-default-deny", control.Fail, "port 8081/tcp on eth1")
	requireOutcome(t, d, "firewall-outbound", control.Pass, "")

	m.run("iptables -A DOCKER-USER -o docker0 -p tcp --dport 9999 ! -s 100.64.0.0/24 -j DROP")
	m.requireArrival(lan, "tcp", 8081, false)
	requireOutcome(t, m.verify(), "network-default-deny", control.Pass, "")

	m.run("ufw allow from 100.64.0.0/24 to any port 443")
	m.requireArrival(lan, "tcp", 443, true)
	requireOutcome(t, m.verify(), "network-default-deny", control.Fail, "port 443/tcp on eth1")
}

func TestNeighboursReachAContainerThroughTheHookForward(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), withoutServer, "unsound")
	m.run("only; bridged podman0")
	m.forward()
	m.echo("box", unusedPort)
	m.requireArrival(intoContainer, "tcp", unusedPort, true)
	d := m.verify()
	requireOutcome(t, d, "network-default-deny", control.Fail, "hook forward")

	m.loadProposal(d, "network-default-deny")
	m.requireArrival(intoContainer, "tcp", unusedPort, false)
	requireOutcome(t, m.verify(), "network-default-deny", control.Pass, "")

	m.run(`nft 'table ip nat { chain in { type nat hook prerouting priority dstnat; tcp dport 80 dnat to 172.17.0.2:9999; }; }'`)
	m.requireArrival(origins[0], "tcp", 80, true)
	requireOutcome(t, m.verify(), "network-default-deny", control.Fail, "dnat to 172.17.0.2:9999")

	m.run("nft flush chain ip nat in; nft add rule ip nat in iifname eth1 dnat to 172.17.0.2")
	m.requireArrival(origins[0], "udp", unusedPort, true)
	requireOutcome(t, m.verify(), "network-default-deny", control.Fail, "dnat to 172.17.0.2 (")
}

func TestAPortThatTheFixKeepsOpenRemainsAFindingUntilItIsReviewed(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), withoutServer, "unsound")
	m.echo("", unusedPort)
	m.paste("network-default-deny")
	m.requireArrival(origins[0], "tcp", unusedPort, true)
	requireOutcome(t, m.verify(), "network-default-deny", control.Fail, "tcp dport 9999, udp dport 9999")

	m.run(`sed -i '/tcp dport { 9999/d; s/counter name "unreviewed"//' /etc/vault-input.nft; nft -f /etc/vault-input.nft`)
	m.requireArrival(origins[0], "tcp", unusedPort, false)
	m.requireArrival(origins[0], "udp", unusedPort, true)
	requireOutcome(t, m.verify(), "network-default-deny", control.Pass, "")
}
