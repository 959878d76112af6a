//go:build linux

package layouts

import (
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// paste runs the fixes of some checks twice. Each check must have a finding.
func (m *machine) paste(ids ...string) {
	m.t.Helper()
	fixes := map[string]string{}
	findings(m.verify(), func(id string, o report.Observation) { fixes[id] += o.Fix + "\n" })
	for _, id := range ids {
		if strings.TrimSpace(fixes[id]) == "" {
			m.t.Fatalf("%s has no fix", id)
		}
		m.run(fixes[id] + fixes[id])
	}
}

// listen opens a port on the host. The kernel completes connections that nobody accepts.
func (m *machine) listen(address string) {
	m.t.Helper()
	var listener net.Listener
	var err error
	m.inNetwork("", func() { listener, err = net.Listen("tcp", address) })
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() { listener.Close() })
}

func TestFixesOfTheFirewallOpenAndCloseNoWayIn(t *testing.T) {
	t.Parallel()
	hostcheck := buildHostcheck(t)
	for _, c := range []struct {
		name, rules string
		denies      bool // The fix is a command, which closes the unused port.
	}{
		{"no rules", ":", true},
		{"ufw is off and remembers a rule against SSH", "with_ufw; ufw deny 22/tcp", true},
		{"ufw admits only a VPN", "with_ufw; ufw allow in on wg0; ufw --force enable", false},
		{"iptables denies one source and all of IPv6",
			"with_iptables; iptables -A INPUT -s 203.0.113.4 -j DROP; ip6tables -A INPUT -p tcp -j DROP", false},
		{"nftables admits a VPN and a port for rescue",
			"input drop 'iifname { lo, wg0 } accept' 'meta l4proto ipv6-icmp accept' 'tcp dport 2222 accept'", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			m := start(t, hostcheck, withoutServer, "unsound")
			m.run(c.rules)
			m.listen(":8200")
			before := m.waysIn()
			before.require(t, "vpn 100.64.0.3 tcp 8200", "operator logs in from vpn")
			m.paste("network-default-deny", "firewall-outbound")
			after := m.waysIn()
			before.requireSame(t, after)
			if _, open := after["vpn 100.64.0.3 tcp 9999"]; open == c.denies {
				t.Errorf("an unused port is open: %t", open)
			}
			const rescue = "lan 203.0.113.3 tcp 2222"
			_, wasOpen := before[rescue]
			if _, isOpen := after[rescue]; !c.denies && wasOpen && !isOpen {
				t.Error("the fix closed a port that the host's own rules open")
			}
		})
	}
}

func TestFixOfTheFirewallKeepsAPortThatIsRedirectedToLoopback(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), withoutServer, "unsound")
	var err error
	m.inNetwork("", func() { err = os.WriteFile("/proc/sys/net/ipv4/conf/all/route_localnet", []byte("1"), 0) })
	if err != nil {
		t.Fatal(err)
	}
	m.run(`nft 'table ip nat { chain in { type nat hook prerouting priority dstnat; tcp dport 8443 dnat to 127.0.0.1:8500; }; }'`)
	m.listen("127.0.0.1:8500")
	before := m.waysIn()
	before.require(t, "lan 203.0.113.3 tcp 8443")
	m.paste("network-default-deny")
	before.requireSame(t, m.waysIn())
}

// cloud-init waits for the network before sysinit.target. systemd ends a cycle by leaving out any of its units, which
// can be the network.
func TestFixOfTheFirewallKeepsTheOrderOfTheBoot(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), withoutServer, "unsound")
	m.paste("network-default-deny")
	said := m.run(`cd /etc/systemd/system
		test -e multi-user.target.wants/vault-input-rules.service
		cp sysinit.target network-pre.target
		unit network ExecStart=/bin/true '[Unit]' DefaultDependencies=no After=network-pre.target
		unit cloud-init ExecStart=/bin/true '[Unit]' DefaultDependencies=no After=network.service Before=sysinit.target
		printf '%s\n' 'Wants=network.service cloud-init.service' >>multi-user.target
		SYSTEMD_UNIT_PATH=$PWD systemd-analyze verify --man=no multi-user.target 2>&1`)
	if strings.Contains(said, "cycle") {
		t.Error(said)
	}
}

// A VPN or a tunnel uses UDP, a protocol without ports, or a connection that the host has opened and that is idle.
func TestFixOfTheFirewallKeepsTunnels(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), withoutServer, "unsound")
	lan := origins[0]
	type socket interface {
		Read([]byte) (int, error)
		SetReadDeadline(time.Time) error
		Close() error
	}
	senders, receivers := map[string]net.Conn{}, map[string]socket{}
	var err error

	for network, address := range map[string]string{"udp": ":51820", "ip4:47": "0.0.0.0"} { // WireGuard and GRE
		var receiver net.PacketConn
		m.inNetwork("", func() { receiver, err = net.ListenPacket(network, address) })
		must.NoError(t, err)
		receivers[network] = receiver.(socket)
		senders[network], err = m.dial(lan, network, 51820)
		must.NoError(t, err)
	}
	var relay net.Listener
	m.inNetwork(lan.machine, func() { relay, err = net.Listen("tcp", lan.source+":0") })
	must.NoError(t, err)
	defer relay.Close()
	quiet := net.Dialer{KeepAlive: -1}
	m.inNetwork("", func() { receivers["tcp"], err = quiet.Dial("tcp", relay.Addr().String()) })
	must.NoError(t, err)
	senders["tcp"], err = relay.Accept()
	must.NoError(t, err)

	m.paste("network-default-deny")
	m.run("nft list table inet vault_input")
	for network, sender := range senders {
		defer sender.Close()
		defer receivers[network].Close()
		_, err := sender.Write([]byte("a packet"))
		must.NoError(t, err)
		must.NoError(t, receivers[network].SetReadDeadline(time.Now().Add(patience)))
		if _, err := receivers[network].Read(make([]byte, 100)); err != nil {
			t.Errorf("the fix closed the tunnel over %s: %v", network, err)
		}
	}
}

func TestFixesOfSSHLockNobodyOut(t *testing.T) {
	t.Parallel()
	hostcheck := buildHostcheck(t)
	for _, c := range []struct {
		name, setup, who string
		keysOnly         bool // The fix is a command, after which a password is not enough.
	}{
		{"everybody has a key", "sshd_config", "operator", true},
		{"one person has only a password", "person alex; sshd_config", "alex", false},
		{"a Match block requires a second factor", `sshd_config 'PasswordAuthentication no' 'Match User operator' \
			'AuthenticationMethods publickey,keyboard-interactive'`, "operator", false},
		{"one network requires a key and a password",
			`sshd_config 'Match Address 203.0.113.0/24' 'AuthenticationMethods publickey,password'`, "operator", false},
		{"a Match block takes no keys", `sshd_config 'Match Group users' 'PubkeyAuthentication no'`, "operator", false},
		{"root logs in with a password from the VPN",
			`give_password root; sshd_config 'Match Address 100.64.0.0/24' 'PermitRootLogin yes'`, "root", false},
		{"root is the only login", `give_password root; give_key root; sshd_config 'AllowUsers root'`, "root", false},
		{"sshd refuses a key for its mode", "chmod 666 /home/operator/.ssh/authorized_keys; sshd_config", "operator", false},
		{"sshd cannot enter the directory of a key",
			"chown root /home/operator/.ssh; sshd_config", "operator", false},
		{"a key was cut when it was pasted",
			"fold -w 60 /.test/keys/operator.pub >/home/operator/.ssh/authorized_keys; sshd_config", "operator", false},
		{"Match all takes no keys", `sshd_config 'PubkeyAuthentication yes' 'Match all' 'PubkeyAuthentication no'`, "operator", false},
		{"a key is valid from one network",
			`sed -i 's|^|from="100.64.0.0/24" |' /home/operator/.ssh/authorized_keys; sshd_config`, "operator", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			m := start(t, hostcheck, withoutServer, "unsound")
			m.run(c.setup)
			before := m.waysIn()
			before.require(t, c.who+" logs in from vpn")
			m.paste("ssh-hardened", "ssh-absent")
			m.run("systemctl restart ssh") // It returns when sshd listens, which a reload does not.
			before.requireSame(t, m.waysIn())
			if c.keysOnly {
				m.run("if logs_in lan 203.0.113.2 operator -o PubkeyAuthentication=no; then echo a password is enough; exit 1; fi")
			}
		})
	}
}
