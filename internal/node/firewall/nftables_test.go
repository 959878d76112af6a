package firewall_test

import (
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/firewall/firewalltest"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// The kernel's own firewall, in a fresh network namespace, listed by the real nft.
func TestNftables(t *testing.T) {
	nft, err := exec.LookPath("nft")
	if err != nil {
		t.Skip("SKIPPED: nft is not installed (apt-get install nftables)")
	}
	if !nstest.Inside(t) {
		return
	}

	err = firewall.Nftables{}.Replace(firewall.Sets(node.Firewall{}))
	if err == nil || !strings.Contains(hints.Render(err), "nftables.service") {
		t.Errorf("without the table: %v", err)
	}

	var ruleset strings.Builder
	ruleset.WriteString("table inet strongroom {\n")
	ruleset.WriteString(firewalltest.Declarations())
	ruleset.WriteString("  chain input {\n type filter hook input priority filter\n policy drop\n tcp dport 8200 ip saddr @api_clients4 accept\n }\n}\n")
	load := exec.Command(nft, "-f", "-")
	load.Stdin = strings.NewReader(ruleset.String())
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("nft: %v\n%s", err, out)
	}

	replace := func(f node.Firewall) {
		t.Helper()
		if err := (firewall.Nftables{}).Replace(firewall.Sets(f)); err != nil {
			t.Fatal(err)
		}
	}
	var many node.Networks
	for i := range 4000 {
		many = append(many, netip.PrefixFrom(netip.AddrFrom4([4]byte{10, byte(i >> 8), byte(i), 1}), 32).String())
	}
	replace(node.Firewall{
		APIClients:   node.Networks{"10.0.0.0/8", "10.1.0.0/16", "192.0.2.7/32", "2001:db8::/32", "255.255.255.0/24"},
		Monitoring:   node.Networks{"fe80::/10", "ff00::/16", "0.0.0.0/8"},
		ClusterPeers: many,
		Egress:       node.Networks{"0.0.0.0/0", "::/0"},
	})
	firewalltest.Expect(t, nft, "api_clients4", "10.0.0.0/8", "192.0.2.7", "255.255.255.0/24")
	firewalltest.Expect(t, nft, "api_clients6", "2001:db8::/32")
	firewalltest.Expect(t, nft, "monitoring4", "0.0.0.0/8")
	firewalltest.Expect(t, nft, "monitoring6", "fe80::/10", "ff00::/16")
	firewalltest.Expect(t, nft, "egress4", "0.0.0.0/0")
	firewalltest.Expect(t, nft, "egress6", "::/0")
	if got := firewalltest.Listing(t, nft, "cluster_peers4"); len(got) != len(many) {
		t.Errorf("cluster_peers4 has %d elements, want %d", len(got), len(many))
	}

	replace(node.Firewall{APIClients: node.Networks{"10.9.0.0/16", "10.8.0.0/16"}})
	firewalltest.Expect(t, nft, "api_clients4", "10.8.0.0/15")
	firewalltest.Expect(t, nft, "api_clients6")
	firewalltest.Expect(t, nft, "cluster_peers4")
	firewalltest.Expect(t, nft, "egress6")

	testAllow(t, nft, replace)

	// The ruleset of an earlier release may lack a set. That matters only if node.hcl uses it, and monitoring is admitted even then.
	if out, err := exec.Command(nft, "delete", "set", "inet", "strongroom", "egress6").CombinedOutput(); err != nil {
		t.Fatalf("nft: %v\n%s", err, out)
	}
	replace(node.Firewall{APIClients: node.Networks{"10.7.0.0/16"}})
	firewalltest.Expect(t, nft, "api_clients4", "10.7.0.0/16")
	err = firewall.Nftables{}.Replace(firewall.Sets(node.Firewall{Monitoring: node.Networks{"10.9.0.5/32"}, Egress: node.Networks{"fd00::/8"}}))
	if err == nil || !strings.Contains(err.Error(), "firewall.egress: table inet strongroom has no set egress6") {
		t.Errorf("networks for a set that is missing: %v", err)
	}
	firewalltest.Expect(t, nft, "monitoring4", "10.9.0.5")
}

// testAllow opens and closes the firewall around a fetch: on a first boot, and on a node that runs.
func testAllow(t *testing.T, nft string, replace func(node.Firewall)) {
	t.Helper()
	allow := func(addresses ...string) func() error {
		t.Helper()
		var list []netip.Addr
		for _, a := range addresses {
			list = append(list, netip.MustParseAddr(a))
		}
		restore, err := firewall.Nftables{}.Allow(list)
		if err != nil {
			t.Fatal(err)
		}
		return restore
	}
	before := firewalltest.Listing(t, nft, "api_clients4")
	restore := allow("192.0.2.1", "2001:db8::1")
	firewalltest.Expect(t, nft, "egress4", "192.0.2.1")
	firewalltest.Expect(t, nft, "egress6", "2001:db8::1")
	if err := restore(); err != nil {
		t.Fatal(err)
	}
	firewalltest.Expect(t, nft, "egress4")
	firewalltest.Expect(t, nft, "egress6")
	firewalltest.Expect(t, nft, "api_clients4", before...)

	running := node.Firewall{APIClients: node.Networks{"10.8.0.0/15"}, Egress: node.Networks{"192.0.2.0/32", "198.51.100.0/24", "255.255.255.0/24", "fd00::/8", "ff00::/8"}}
	replace(running)
	restore = allow("192.0.2.1", "198.51.100.7", "203.0.113.9", "2001:db8::1")
	firewalltest.Expect(t, nft, "egress4", "192.0.2.0/31", "198.51.100.0/24", "203.0.113.9", "255.255.255.0/24")
	firewalltest.Expect(t, nft, "egress6", "2001:db8::1", "fd00::/8", "ff00::/8")
	if err := restore(); err != nil {
		t.Fatal(err)
	}
	firewalltest.Expect(t, nft, "egress4", "192.0.2.0", "198.51.100.0/24", "255.255.255.0/24")
	firewalltest.Expect(t, nft, "egress6", "fd00::/8", "ff00::/8")
	firewalltest.Expect(t, nft, "api_clients4", "10.8.0.0/15")

	replace(node.Firewall{APIClients: node.Networks{"10.8.0.0/15"}, Egress: node.Networks{"0.0.0.0/0", "::/0"}})
	restore = allow("192.0.2.1", "2001:db8::1")
	if err := restore(); err != nil {
		t.Fatal(err)
	}
	firewalltest.Expect(t, nft, "egress4", "0.0.0.0/0")
	firewalltest.Expect(t, nft, "egress6", "::/0")
}
