package networkd_test

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/networkd"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// Both networks have a gateway, and the node's own connections prefer that of the clients.
const twoNetworks = `network {
  nameservers {
    addresses = ["10.1.0.53"]
    search    = ["example.net"]
  }
  ethernet "clients" {
    mtu       = 1400
    addresses = ["10.1.0.7/24", "2001:db8:1::7/64"]
    route {
      to  = "default"
      via = "10.1.0.1"
    }
    route {
      to  = "default"
      via = "fe80::1"
    }
  }
  ethernet "raft" {
    match { name = "second" }
    addresses = ["10.2.0.7/24"]
    route {
      to     = "default"
      via    = "10.2.0.1"
      metric = 10
    }
    route {
      to      = "10.8.0.0/16"
      via     = "10.7.0.1"
      on_link = true
    }
    route { to = "10.6.0.0/16" }
  }
}
`

// otherKeys needs devices that not every kernel has, so networkd only has to accept its files.
const otherKeys = `network {
  ethernet "a" {
    match { macaddress = "52:54:00:00:00:01" }
  }
  bond "bond0" {
    interfaces = ["a", "b"]
    mode       = "active-backup"
    primary    = "a"
    dhcp4      = true
    dhcp6      = true
  }
  bond "bond1" {
    interfaces           = ["c", "d"]
    mode                 = "802.3ad"
    lacp_rate            = "fast"
    transmit_hash_policy = "layer3+4"
    mtu                  = 9000
  }
  vlan "bond1.5" {
    id        = 5
    link      = "bond1"
    accept_ra = true
    optional  = true
  }
}
`

func TestNetworkdSetsUpTwoNetworks(t *testing.T) {
	if !isolated(t) {
		return
	}
	// The router has a client behind it, which it connects with the node's second network.
	shell(t, `ip netns add router
		ip link add clients type veth peer name one netns router
		ip link add second type veth peer name two netns router
		ip -n router -batch - <<-END
			link set lo up
			link set one up
			link set two up
			address add 10.1.0.1/24 dev one
			address add 10.2.0.1/24 dev two
			address add 10.9.0.9/32 dev lo
		END
		echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter`)
	n := parse(t, twoNetworks)
	if differences(t, n) == "" {
		t.Fatal("nothing is missing before networkd has started")
	}
	start(t, n)
	await(t, func() string { return differences(t, n) })
	await(t, func() string {
		states, _ := exec.Command("sh", "-c", "cat /run/systemd/netif/links/*").Output()
		if bytes.Contains(states, []byte("\nDNS=10.1.0.53\n")) && bytes.Contains(states, []byte("\nDOMAINS=example.net\n")) {
			return ""
		}
		return "networkd does not pass the DNS settings on:\n" + string(states)
	})

	listener, err := net.Listen("tcp4", ":8201")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	shell(t, "ip -n router route add 10.2.0.7 dev two src 10.9.0.9")
	connect := func(seconds string) error {
		return exec.Command("ip", "netns", "exec", "router", "timeout", seconds, "bash", "-c", ": </dev/tcp/10.2.0.7/8201").Run()
	}
	if err := connect("30"); err != nil {
		t.Errorf("a remote peer cannot reach the second network: %v", err)
	}

	shell(t, "ip -n router link set two down")
	await(t, func() string {
		if trouble := n.Interfaces()[1].Trouble(links(t)); trouble != "it has no link" {
			return "a pulled cable gives " + trouble
		}
		return ""
	})
	if lost := differences(t, n); lost != "" {
		t.Errorf("a pulled cable has changed the configuration: %s", lost)
	}
}

func TestNetworkdAcceptsEverySetting(t *testing.T) {
	if !isolated(t) {
		return
	}
	log := start(t, parse(t, otherKeys))
	await(t, func() string {
		if content, _ := os.ReadFile(log); !bytes.Contains(content, []byte("Enumeration completed")) {
			return "networkd has not started:\n" + string(content)
		}
		return ""
	})
}

func TestTimeServersReplaceThoseOfTheImage(t *testing.T) {
	const image = "pool 2.debian.pool.ntp.org iburst\nport 0\n"
	got := networkd.Chrony(&netconf.Network{NTPServers: []string{"a", "b"}, NTSServers: []string{"b"}}, image)
	if _, got, _ = strings.Cut(got, "\n"); got != "server b iburst nts\nserver a iburst\nport 0\n" {
		t.Errorf("got:\n%s", got)
	}
}

func parse(t *testing.T, block string) *netconf.Network {
	t.Helper()
	n := node.ParseNetwork([]byte(block), node.Image{})
	if n == nil {
		_, err := node.Parse("block", []byte(block), node.Image{})
		t.Fatal(err)
	}
	return n
}

func links(t *testing.T) []netconf.Link {
	t.Helper()
	list, err := netconf.ReadLinks()
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func differences(t *testing.T, n *netconf.Network) (text string) {
	for _, i := range n.Interfaces() {
		for _, d := range i.Differences(n.Interfaces(), links(t)) {
			text += fmt.Sprintf("%s: %s\n", i, d)
		}
	}
	return text
}

// start runs this machine's systemd-networkd until the test ends, and returns its log. A complaint about a file fails
// the test.
func start(t *testing.T, n *netconf.Network) string {
	t.Helper()
	for name, content := range networkd.Files(n) {
		if err := os.WriteFile("/run/systemd/network/"+name, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "/lib/systemd/systemd-networkd")
	cmd.Env, cmd.Stderr = []string{"SYSTEMD_LOG_TARGET=console"}, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // it was killed
		log.Close()
		content, _ := os.ReadFile(log.Name())
		complaint := func(line string) bool {
			return strings.Contains(line, networkd.Prefix) && !strings.Contains(line, "Configuring with")
		}
		for line := range strings.Lines(string(content)) {
			if complaint(line) || t.Failed() {
				t.Error("networkd: ", strings.TrimSpace(line))
			}
		}
	})
	return log.Name()
}

// await waits until nothing is missing.
func await(t *testing.T, missing func() string) {
	t.Helper()
	if !eventually.Within(time.Minute, func() bool { return missing() == "" }) {
		t.Fatal(missing())
	}
}

// isolated runs the test again with a network and a /run of its own, and reports whether this is that run. A read-only
// /sys tells networkd not to wait for udev.
func isolated(t *testing.T) bool {
	t.Helper()
	if nstest.Inside(t) {
		shell(t, `mount -t tmpfs -o mode=755 tmpfs /run
			mount -t sysfs -o ro sysfs /sys
			mkdir -p /run/systemd/network
			test ! -d /etc/systemd/network || mount -t tmpfs -o mode=755 tmpfs /etc/systemd/network`)
		return true
	}
	return false
}

func shell(t *testing.T, script string) {
	t.Helper()
	if out, err := exec.Command("sh", "-ec", script).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
