package firewall_test

import (
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/firewall/firewalltest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func TestFenceAndPeersInTheKernel(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	nft := func(command string) string { return string(must.Get(exec.Command("nft", command).Output())) }
	var kernel firewall.Nftables
	nft("table inet strongroom {\n" + firewalltest.Declarations() + "}")
	nft("add set inet strongroom left_out4 { type ipv4_addr; flags interval; }")
	nft("add set inet strongroom left_out6 { type ipv6_addr; flags interval; }")

	must.NoError(t, kernel.Fence([]netip.Addr{netip.MustParseAddr("::ffff:10.0.0.2"), netip.MustParseAddr("fd00::3")}))
	sets := firewall.Sets(node.Firewall{ClusterPeers: node.Networks{"10.0.0.0/24", "8000::/1"}, Monitoring: node.Networks{"10.0.0.9/32"},
		LoadBalancers: node.Networks{"10.0.0.8/31"}})
	must.NoError(t, kernel.Replace(sets))
	if rules := nft("list ruleset"); !strings.Contains(rules, "10.0.0.2") || !strings.Contains(rules, "fd00::3") {
		t.Errorf("after a reload, the addresses are not fenced:\n%s", rules)
	}
	must.NoError(t, kernel.Fence(nil))
	if rules := nft("list ruleset"); strings.Contains(rules, "10.0.0.2") || strings.Contains(rules, "fd00::3") {
		t.Errorf("the addresses are still fenced:\n%s", rules)
	}

	for address, want := range map[string]bool{"10.0.0.0": true, "10.0.0.255": true, "fd00::1": true, "10.0.1.0": false, "10.0.0.9": false} {
		if got := kernel.IsOnlyPeer(netip.MustParseAddr(address)); got != want {
			t.Errorf("%s is only a peer: got %t, want %t", address, got, want)
		}
	}
	for address, want := range map[string]bool{"10.0.0.8": true, "10.0.0.9": false, "10.0.0.7": false} {
		if got := kernel.IsLoadBalancer(netip.MustParseAddr(address)); got != want {
			t.Errorf("%s is a load balancer: got %t, want %t", address, got, want)
		}
	}
}
