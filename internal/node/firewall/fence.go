package firewall

import (
	"errors"
	"io/fs"
	"net/netip"
	"slices"

	"github.com/google/nftables"
)

// leftOutSet contains the addresses that may not connect to the Raft port. node.hcl does not fill it.
const leftOutSet = "left_out"

// CanFence reports whether the ruleset has the set for [Nftables.Fence]. Those of earlier releases do not.
func (Nftables) CanFence() bool {
	_, err := new(nftables.Conn).GetSetByName(table, leftOutSet+"4")
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission)
}

// Fence closes the Raft port to exactly these addresses. It leaves sets alone that are right, because the agent verifies
// the host after each change.
func (n Nftables) Fence(addresses []netip.Addr) error {
	var hosts []netip.Prefix
	for _, a := range addresses {
		a = a.Unmap()
		hosts = append(hosts, netip.PrefixFrom(a, a.BitLen()))
	}
	v4, v6 := merge(hosts)
	wanted := []Set{{Name: leftOutSet + "4", Ranges: v4}, {Name: leftOutSet + "6", IPv6: true, Ranges: v6}}
	for _, s := range wanted {
		present, err := rangesOf(s)
		if err != nil || !slices.Equal(present, s.Ranges) {
			return n.Replace(wanted)
		}
	}
	return nil
}

// IsPeer reports whether an address is in firewall.cluster_peers.
func (Nftables) IsPeer(a netip.Addr) bool { return inSet("cluster_peers", a) }

// IsOnlyPeer reports whether an address reaches the agent's port only because it is in firewall.cluster_peers.
func (n Nftables) IsOnlyPeer(a netip.Addr) bool {
	return !inSet("monitoring", a) && !inSet("load_balancers", a) && n.IsPeer(a) && n.CanFence()
}

// IsLoadBalancer reports whether an address is in firewall.load_balancers, and not in firewall.monitoring.
func (Nftables) IsLoadBalancer(a netip.Addr) bool {
	return inSet("load_balancers", a) && !inSet("monitoring", a)
}

// inSet takes a set that cannot be read for empty.
func inSet(name string, a netip.Addr) bool {
	a = a.Unmap().WithZone("")
	s := Set{Name: name + "4"}
	if a.Is6() {
		s = Set{Name: name + "6", IPv6: true}
	}
	ranges, _ := rangesOf(s)
	return slices.ContainsFunc(ranges, func(r Range) bool { return r.First.Compare(a) <= 0 && a.Compare(r.Last) <= 0 })
}

// rangesOf reads a set from the kernel. It is the reverse of [elements].
func rangesOf(s Set) ([]Range, error) {
	all, err := new(nftables.Conn).GetSetElements(kernelSet(s))
	if err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b nftables.SetElement) int { return slices.Compare(a.Key, b.Key) })
	var ranges []Range
	for _, e := range all {
		a, _ := netip.AddrFromSlice(e.Key)
		switch {
		case !e.IntervalEnd:
			ranges = append(ranges, Range{a, lastOf(netip.PrefixFrom(a, 0))})
		case len(ranges) > 0:
			ranges[len(ranges)-1].Last = a.Prev()
		}
	}
	return ranges, nil
}
