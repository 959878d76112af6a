package unmanaged_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
)

// numbered formats a text with each of so many ports, which are not adjacent.
func numbered(format string, ports int) []string {
	var out []string
	for i := range ports {
		out = append(out, fmt.Sprintf(format, 10000+2*i))
	}
	return out
}

func TestRulesThatOnlyLookClosedDoNotPass(t *testing.T) {
	const (
		over, within = "limit rate over 5/second burst 5 packets ", "limit rate 5/second burst 5 packets "
		fill         = "unknown(dynset seen ip saddr); "
	)
	address := func(text string) []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix(text)} }
	inbound := controls(t)["network-default-deny"]
	for want, rulesets := range map[control.Outcome][]string{
		control.Fail: {
			"tcp dport { 10000-13000, 20000-23000 } accept",
			"udp dport 10000-13000 accept; ip saddr 10.0.0.0/8 udp dport 20000-23000 accept",
			"udp sport 53 udp dport 10000-13000 accept; udp sport 123 udp dport 20000-23000 accept",
			"tcp dport vmap { 2000-3000 : drop, 10000-13000 : accept, 20000-23000 : accept }",
			"th dport != { 10000-13000, 20000-23000 } drop; accept",
			strings.Join(numbered("tcp dport %d accept", 5001), "; "),
			over + "accept",
			within + "drop; accept",
			"limit rate over 90/second burst 5 packets jump deny; " + over + "accept",
			"unknown(match limit) drop; accept",
			"unknown(match recent hits) accept",
			"ip saddr @seen accept; " + fill + "drop",
			"tcp dport 7000 " + fill + over + "drop; ip saddr @seen accept",
			fill + "ip saddr != @seen drop; accept",
			`iifname "eth0" ip daddr 10.0.0.2 accept`,
			`iifname "eth0" ip daddr 192.0.2.2 drop; iifname "eth1" drop; accept`,
			"ip daddr 198.51.100.7 accept",
		},
		control.Unknown: {
			"unknown(match set) tcp dport { 10000-13000, 20000-23000 } accept",
			"ip saddr 10.0.0.9 " + fill + "ip saddr @seen accept",
			"unknown(dynset); ip saddr @seen accept",
			"unknown(dynset seen tcp dport); tcp dport @seen accept",
			fill + "ip saddr . tcp dport @seen accept",
		},
		control.Pass: {
			"tcp dport 10000-13000 accept; udp dport 20000-23000 accept",
			"tcp dport 10000-13000 accept; tcp dport 10500-13500 accept",
			"tcp dport 10000-13000 drop; tcp dport { 10000-13000, 20000-23000 } accept",
			"ip saddr 10.0.0.9 tcp dport { 10000-13000, 20000-23000 } accept",
			"ip saddr 10.1.0.0/16 tcp dport 10000-13000 accept; ip saddr 10.2.0.0/16 tcp dport 20000-23000 accept",
			over + "drop; tcp dport 22 " + over + "accept; " + within + "log",
			"tcp dport 7000 " + fill + "ip saddr @seen tcp dport 22 accept",
			fill + "ip saddr @seen jump deny; tcp dport 8200 accept",
			"unknown(dynset other ip saddr); ip saddr @seen accept",
			`iifname "eth0" ip daddr 10.0.0.2 tcp dport 8200 accept`,
		},
	} {
		for _, written := range rulesets {
			rules := inputRules("drop", strings.Split(written, "; ")...)
			table := &rules.Tables[0]
			table.Sets = []nft.Set{{Name: "seen"}, {Name: "other"}}
			table.Chains = append(table.Chains, nft.Chain{Name: "deny", Rules: []string{"log", "drop"}})
			h := hardened().host(t).SetRuleset(rules).SetLinks(
				netconf.Link{Name: "lo", Addresses: address("198.51.100.7/32")},
				netconf.Link{Name: "eth0", Addresses: address("192.0.2.2/24")},
				netconf.Link{Name: "eth1", Addresses: address("10.0.0.2/24")})
			if found := verify(t, inbound, h); control.Worst(found) != want {
				t.Errorf("%.120s is not %s:\n%.300s", written, want, text(found))
			}
		}
	}
}

func TestWorkGrowsLinearlyWithSourcePorts(t *testing.T) {
	inbound := controls(t)["network-default-deny"]
	for name, rules := range map[string]func(int) []string{
		"rules": func(n int) []string { return numbered("udp sport %[1]d udp dport %[1]d accept", n) },
		"a set": func(n int) []string {
			return []string{"udp sport { " + strings.Join(numbered("%d", n), ", ") + " } udp dport 68 accept"}
		},
	} {
		allocations := func(ports int) float64 {
			h := hardened().host(t).SetRuleset(inputRules("drop", rules(ports)...))
			return testing.AllocsPerRun(1, func() { verify(t, inbound, h) })
		}
		if few, many := allocations(100), allocations(400); many > 5*few {
			t.Errorf("%s: %.0f allocations for 100 ports, and %.0f for 400", name, few, many)
		}
	}
}
