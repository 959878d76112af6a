package unmanaged_test

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func noRules(m *machine) { m.firewall = "stock" }

func othersListen(m *machine) {
	m.SetListeners(
		host.Listener{Protocol: "tcp", Address: "::", Port: 8301, UID: 5}, host.Listener{Protocol: "udp", Address: "::", Port: 8301, UID: 5},
		host.Listener{Protocol: "tcp", Address: "127.0.0.1", Port: 8500, UID: 5})
}

func TestAFirewallWithGapsDoesNotPass(t *testing.T) {
	bridge := link("docker0", "172.17.0.1/16")
	bridge.Kind = "bridge"
	for _, c := range []struct {
		policy, rule string
		want         control.Outcome
	}{
		{"accept", "th dport 40000-50000 drop", control.Fail},
		{"drop", "tcp dport 1-32767 accept", control.Fail},
		{"accept", `iifname "eth0" drop`, control.Fail},
		{"drop", `iifname "docker0" accept`, control.Pass},
		{"drop", "ip saddr 10.0.0.0/24 accept", control.Fail},
		{"drop", "ip saddr 10.9.8.64/27 accept", control.Fail},
		{"drop", "ip6 saddr fd00:1::/64 accept", control.Fail},
		{"accept", "ip saddr != 10.0.0.0/24 drop", control.Fail},
		{"drop", "udp sport 53 accept", control.Fail},
		{"drop", "udp sport 53 udp dport 32768-60999 accept", control.Fail},
		{"drop", "tcp sport < 1024 accept", control.Fail},
		{"accept", "th sport 1024-65535 drop", control.Fail},
		{"drop", "tcp dport > 22000 tcp dport < 45000 accept", control.Fail},
		{"drop", "tcp dport 1-1000 accept", control.Fail},
		{"drop", "tcp dport { 22000-25000, 25001-28000, 28001-31000 } accept", control.Fail},
		{"drop", "ip saddr . tcp dport { 10.0.0.0/8 . 22000-45000 } accept", control.Fail},
		{"drop", "tcp dport & 32768 == 32768 accept", control.Fail},
		{"drop", "ip daddr 172.17.0.1 accept", control.Fail},
		{"drop", `iifname "docker0" ip daddr 172.17.0.1 accept`, control.Pass},
		{"drop", "tcp dport { 913, 5000-5100, 21000-22000, 62000-65535 } accept", control.Pass},
		{"drop", "tcp dport 22000-40000 accept", control.Fail},
		{"drop", "ip saddr 10.0.0.0/24 unknown(match set) accept", control.Unknown},
		{"drop", "ip saddr 10.0.0.0/8 tcp dport 8200-8201 accept", control.Pass},
		{"drop", "ip saddr { 10.0.0.1-10.0.0.5, 10.7.0.9 } accept", control.Pass},
		{"drop", "ip saddr { 127.0.0.0/8, 172.17.0.0/16 } accept", control.Pass},
		{"drop", "udp sport 67 udp dport 68 accept", control.Pass},
		{"drop", "udp dport 60000-61000 accept", control.Pass},
		{"drop", "tcp dport 8200 accept", control.Pass},
	} {
		h := hardened().host(t).
			SetLinks(link("eth0", "192.0.2.2/0", "2001:db8::2/64"), link("eth1", "10.0.0.2/24"), bridge).
			SetRuleset(nft.Ruleset{Tables: []nft.Table{{Family: "inet", Name: "filter", Chains: []nft.Chain{
				{Name: "input", Type: "filter", Hook: "input", Policy: c.policy, Rules: []string{c.rule}},
				{Name: "forward", Type: "filter", Hook: "forward", Policy: "drop"},
			}}}})
		if found := verify(t, controls(t)["network-default-deny"], h); control.Worst(found) != c.want {
			t.Errorf("policy %s with %s is not %s:\n%s", c.policy, c.rule, c.want, text(found))
		}
	}
}

func inputRules(policy string, rules ...string) nft.Ruleset {
	chain := nft.Chain{Name: "input", Type: "filter", Hook: "input", Policy: policy, Rules: rules}
	return nft.Ruleset{Tables: []nft.Table{{Family: "inet", Name: "filter", Chains: []nft.Chain{chain}}}}
}

func TestOtherMachinesAreNotTakenForContainers(t *testing.T) {
	address := func(text string) []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix(text)} }
	for _, rule := range []string{"ip saddr 172.17.5.0/24 accept", `iifname "virbr1" accept`} {
		h := hardened().host(t).SetRuleset(inputRules("drop", rule)).SetLinks(
			netconf.Link{Name: "eth0", Addresses: address("172.17.5.2/24")},
			netconf.Link{Name: "docker0", Kind: "bridge", Addresses: address("172.17.0.1/16")},
			netconf.Link{Name: "eth1", Master: "virbr1"},
			netconf.Link{Name: "virbr1", Kind: "bridge", Addresses: address("10.0.0.2/24")})
		if found := verify(t, controls(t)["network-default-deny"], h); control.Worst(found) != control.Fail {
			t.Errorf("%s is no finding:\n%s", rule, text(found))
		}
	}
}

func TestBannedAddressesAreReadOnlyOnce(t *testing.T) {
	const bans, mostAllocationsEach = 2000, 30
	var rules []string
	for i := range bans {
		rules = append(rules, fmt.Sprintf("ip saddr 11.%d.%d.7 counter reject", i/256, i%256))
	}
	inbound := controls(t)["network-default-deny"]
	for policy, want := range map[string]control.Outcome{"drop": control.Pass, "accept": control.Fail} {
		h := hardened().host(t).SetRuleset(inputRules(policy, rules...))
		var found []control.Observation
		allocations := testing.AllocsPerRun(1, func() { found = verify(t, inbound, h) })
		if control.Worst(found) != want || allocations > bans*mostAllocationsEach {
			t.Errorf("policy %s, with %.0f allocations for each ban:\n%s", policy, allocations/bans, text(found))
		}
	}
}

func TestOutboundRulesMayNameNetworksButNotTheInternet(t *testing.T) {
	for rule, want := range map[string]control.Outcome{
		"ip daddr { 10.0.0.0/8, 192.0.2.0/24 } accept": control.Pass,
		"ip6 daddr fc00::/7 accept":                    control.Pass,
		"ip daddr != 198.51.100.0/24 accept":           control.Fail,
		"ip6 daddr 2000::/3 accept":                    control.Fail,
	} {
		rules := ruleset(t, "closed")
		rules.Tables[0].Chains[1].Rules = []string{rule}
		if found := verify(t, controls(t)["firewall-outbound"], hardened().host(t).SetRuleset(rules)); control.Worst(found) != want {
			t.Errorf("%s is not %s:\n%s", rule, want, text(found))
		}
	}
}

func TestAContainerThatTheHostDoesNotRouteIsUnknown(t *testing.T) {
	onTheLAN := func(m *machine) {
		m.process.Namespaces = map[string]string{"net": "2"}
		m.Symlink("/proc/self/ns/net", "net:[1]").File("/proc/700/net/fib_trie", "|-- 192.0.2.9\n/32 host LOCAL\n")
	}
	for _, id := range []string{"network-default-deny", "firewall-outbound"} {
		expect(t, id, []finding{
			{"macvlan", onTheLAN, control.Unknown, "does not route its address 192.0.2.9", ""},
			{"pasta", both(onTheLAN, runs(50, 1, "pasta", 998, "/")), control.Pass, "", ""},
		})
	}
}

func TestTheFixForTheFirewallClosesNothingThatIsInUse(t *testing.T) {
	ufw := func(m *machine) { m.Special("/usr/sbin/ufw", 0o755) }
	expect(t, "network-default-deny", []finding{
		{"a listener that is not in the file", both(noRules, withSockets("0.0.0.0:8200", "0.0.0.0:8100")), control.Fail, "{ 8100, 8200, 8201 }", ""},
		{"the cluster's port of each listener", both(noRules, addListener("address = \"{{ GetPrivateIP }}:443\"\ncluster_address = \":9000\"")),
			control.Fail, "{ 443, 8200, 8201, 9000 }", ""},
		{"Consul", both(noRules, othersListen), control.Fail, `udp dport { 8301 } counter name "unreviewed" accept`, "8500"},
		{"Consul with ufw", both(noRules, othersListen, ufw), control.Fail, `udp dport { 8301 } counter name "unreviewed" accept`, "ufw allow"},
		{"keepalived", both(noRules, runs(50, 1, "keepalived", 0, "/system.slice/keepalived.service")), control.Fail, "# nft -f", "\nnft -f"},
		{"a router with ufw", both(noRules, ufw, withFile("/proc/sys/net/ipv4/ip_forward", "1\n")), control.Fail, "\nnft -f", "hook forward"},
		{"mosh", both(noRules, withFile("/usr/bin/mosh-server", "")), control.Fail, "udp dport 60000-61000 accept", ""},
		{"an address of SSH with a port", both(noRules, withSSH("ListenAddress [::]:2200\nListenAddress 2001:db8::2\n")),
			control.Fail, "{ 22, 2200, 8200, 8201 }", ""},
		{"SSH is stopped", both(noRules, withFile("/etc/ssh/sshd_config", "Port 2222\n"), func(m *machine) {
			m.SetUnit(host.Unit{Name: "ssh.service", ActiveState: "inactive"})
		}), control.Fail, "{ 2222, 8200, 8201 }", ""},
		{"the host has rules of its own", func(m *machine) { m.firewall = "docker" }, control.Fail, "# nft -f", "\nnft -f"},
		{"the ports cannot be read", both(noRules, denied("Listeners")), control.Fail, "# nft -f", "\nnft -f"},
		{"nftables.service stays off", noRules, control.Fail, "systemctl enable vault-input-rules.service", "enable nftables"},
		{"the file exists", both(noRules, withFile("/etc/vault-input.nft", "")), control.Fail, "# nft -f", "policy drop"},
	})
}

func TestNftLoadsThePrintedRules(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED, NOTHING WAS PROVEN: a network namespace needs root")
	}
	for name, change := range map[string]func(*machine){"a server and Consul": othersListen, "no ports": both(noServer, func(m *machine) { m.SetListeners() })} {
		m := hardened()
		both(noRules, change)(m)
		dir := t.TempDir()
		if err := os.MkdirAll(dir+"/systemd/system", 0o700); err != nil {
			t.Fatal(err)
		}
		fix := strings.ReplaceAll(fixOf(t, "network-default-deny", m)+fixOf(t, "firewall-outbound", m), "/etc/", dir+"/")
		script := "systemctl() { :; }\n" + fix + fix + "nft -f " + dir + "/vault-output.nft\nnft list ruleset"
		out, err := nstest.Command(t.Context(), nstest.Net, "sh", "-eu", "-c", script).CombinedOutput()
		if err != nil || strings.Count(string(out), "policy drop") != 2 {
			t.Errorf("%s: %v: %s\n%s", name, err, out, fix)
		}
	}
}
