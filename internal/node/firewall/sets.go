// Package firewall fills and reads the sets of a node's nftables ruleset. The rules themselves are part of the image.
package firewall

import (
	"net/netip"
	"slices"

	"github.com/strongroom/strongroom/internal/node"
)

// Firewall updates the sets of the ruleset.
type Firewall interface {
	// Replace replaces the elements of all sets atomically.
	Replace([]Set) error
	// Allow adds egress to these addresses until restore is called.
	Allow([]netip.Addr) (restore func() error, err error)
}

// Set is one named set of the table "inet strongroom".
type Set struct {
	Name   string
	IPv6   bool
	Ranges []Range            // sorted, neither overlapping nor adjacent
	Ports  []uint16           // instead of Ranges, in a set of ports
	ByPort map[uint16][]Range // instead of Ranges, in a set of addresses with ports
}

// Range is a range of addresses of one family, including both ends.
type Range struct{ First, Last netip.Addr }

// Sets returns every set of the ruleset, including empty ones, so that networks removed from node.hcl are removed from the firewall.
func Sets(f node.Firewall) []Set {
	var out []Set
	for _, s := range []struct {
		name     string
		networks node.Networks
	}{
		{"api_clients", f.APIClients},
		{"cluster_peers", f.ClusterPeers},
		{"monitoring", f.Monitoring},
		{"load_balancers", f.LoadBalancers},
		{"log_receivers", f.LogReceivers},
		{"acme_servers", f.ACMEServers},
		{"egress", f.Egress},
	} {
		out = append(out, Pair(s.name, s.networks.Prefixes())...)
	}
	return out
}

// Pair returns the sets NAME4 and NAME6 that contain these networks.
func Pair(name string, networks []netip.Prefix) []Set {
	v4, v6 := merge(networks)
	return []Set{{Name: name + "4", Ranges: v4}, {Name: name + "6", IPv6: true, Ranges: v6}}
}

// merge converts networks to ranges by family.
func merge(networks []netip.Prefix) (v4, v6 []Range) {
	for _, p := range networks {
		r := Range{p.Addr(), lastOf(p)}
		if p.Addr().Is6() {
			v6 = append(v6, r)
		} else {
			v4 = append(v4, r)
		}
	}
	return union(v4), union(v6)
}

// union merges overlapping and adjacent ranges of one family. The kernel rejects overlapping intervals; auto-merge is a feature of the nft
// command.
func union(ranges []Range) []Range {
	sorted := slices.Clone(ranges)
	slices.SortFunc(sorted, func(a, b Range) int { return a.First.Compare(b.First) })
	var out []Range
	for _, r := range sorted {
		if n := len(out); n > 0 {
			previous := &out[n-1]
			if next := previous.Last.Next(); !next.IsValid() || r.First.Compare(next) <= 0 {
				if r.Last.Compare(previous.Last) > 0 {
					previous.Last = r.Last
				}
				continue
			}
		}
		out = append(out, r)
	}
	return out
}

// lastOf returns the highest address of a network.
func lastOf(p netip.Prefix) netip.Addr {
	b := p.Masked().Addr().AsSlice()
	for i := p.Bits(); i < len(b)*8; i++ {
		b[i/8] |= 0x80 >> (i % 8)
	}
	last, _ := netip.AddrFromSlice(b)
	return last
}

// OutboundSets returns the sets for the rules that have a network and a port, and the sets that tell the gate
// that the resolver may listen.
func OutboundSets(rules []node.EgressRule, resolver bool) []Set {
	networks := map[uint16][]netip.Prefix{}
	for _, r := range rules {
		if r.Name == "" {
			networks[r.Port] = append(networks[r.Port], r.Network)
		}
	}
	sets := []Set{
		{Name: "egress_ports4", ByPort: map[uint16][]Range{}}, {Name: "egress_ports6", IPv6: true, ByPort: map[uint16][]Range{}},
		{Name: "resolver4"}, {Name: "resolver6", IPv6: true},
	}
	for port, list := range networks {
		sets[0].ByPort[port], sets[1].ByPort[port] = merge(list)
	}
	if resolver {
		sets[2].Ranges, sets[3].Ranges = merge(node.Networks{"127.0.0.1/32", "::1/128"}.Prefixes())
	}
	return sets
}
