package firewall

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strings"

	"github.com/google/nftables"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/outbound"
)

// Nftables is the firewall of this process's network namespace.
type Nftables struct{}

// table is that of the baked ruleset, which also declares the sets.
var table = &nftables.Table{Family: nftables.TableFamilyINet, Name: "strongroom"}

// elementsPerMessage keeps a message below 64 KiB, the maximum of a netlink attribute.
const elementsPerMessage = 512

// Replace replaces the elements of all sets in one transaction.
//
// The ruleset is that of the release that hardened the host, which may be older than a set. Such a set is an error only if it has elements, and
// the other sets are filled even then, so that monitoring can read the reason. The gate finds a set that the baseline has and the kernel lacks.
func (Nftables) Replace(sets []Set) error {
	conn, err := nftables.New()
	if err != nil {
		return fmt.Errorf("cannot open netlink: %w", err)
	}
	if _, err := conn.ListTableOfFamily(table.Name, table.Family); err != nil {
		return explainNetlink(err)
	}
	var absent []error
	for _, s := range sets {
		if _, err := conn.GetSetByName(table, s.Name); errors.Is(err, fs.ErrNotExist) {
			if len(s.Ranges)+len(s.Ports)+len(s.ByPort) > 0 {
				absent = append(absent, absentSet(s))
			}
			continue
		} else if err != nil {
			return explainNetlink(err)
		}
		set := kernelSet(s)
		conn.FlushSet(set)
		all := slices.Concat(elements(s.Ranges), portElements(s.Ports), serviceElements(s.ByPort))
		for chunk := range slices.Chunk(all, elementsPerMessage) {
			if err := conn.SetAddElements(set, chunk); err != nil {
				return fmt.Errorf("cannot encode set %s: %w", s.Name, err)
			}
		}
	}
	return errors.Join(append(absent, explainNetlink(conn.Flush()))...)
}

func absentSet(s Set) error {
	key := strings.TrimRight(s.Name, "46")
	return hints.With(fmt.Errorf("firewall.%s: table inet %s has no set %s", key, table.Name, s.Name),
		"if an earlier release has hardened this host, harden it again or remove "+key+" from node.hcl; otherwise check nftables.service")
}

func kernelSet(s Set) *nftables.Set {
	set := &nftables.Set{Table: table, Name: s.Name, Interval: true, KeyType: nftables.TypeIPAddr}
	if s.IPv6 {
		set.KeyType = nftables.TypeIP6Addr
	}
	return set
}

func explainNetlink(err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return hints.With(fmt.Errorf("table inet %s or one of its sets does not exist: %w", table.Name, err),
			"check nftables.service, which loads the ruleset")
	case errors.Is(err, fs.ErrPermission):
		return hints.With(err, "run it with CAP_NET_ADMIN")
	}
	return err
}

// elements converts ranges to elements of an interval set: the first address, and the first one behind the range.
func elements(ranges []Range) []nftables.SetElement {
	var out []nftables.SetElement
	for _, r := range ranges {
		out = append(out, nftables.SetElement{Key: r.First.AsSlice()})
		// A range that reaches the highest address has no end.
		if behind := r.Last.Next(); behind.IsValid() {
			out = append(out, nftables.SetElement{Key: behind.AsSlice(), IntervalEnd: true})
		}
	}
	return out
}

// serviceElements converts ranges with ports to elements, which contain their last key.
func serviceElements(byPort map[uint16][]Range) (out []nftables.SetElement) {
	for port, ranges := range byPort {
		for _, r := range ranges {
			first, last := outbound.ServiceKey(r.First, port), outbound.ServiceKey(r.Last, port)
			out = append(out, nftables.SetElement{Key: first, KeyEnd: last})
		}
	}
	return out
}

func portElements(ports []uint16) []nftables.SetElement {
	var out []nftables.SetElement
	for _, port := range ports {
		out = append(out, nftables.SetElement{Key: binary.BigEndian.AppendUint16(nil, port)})
	}
	return out
}

// Allow adds addresses to the sets egress4 and egress6, and returns a function that restores their elements.
//
// The baked ruleset allows DNS, NTP and the metadata service. The server of node.hcl is the only other one that a node needs before it has its
// node.hcl, so it is allowed for the time of the request.
func (n Nftables) Allow(addresses []netip.Addr) (restore func() error, err error) {
	before := Pair("egress", nil)
	for i := range before {
		before[i].Ranges, err = rangesOf(before[i])
		if err != nil {
			return nil, explainNetlink(err)
		}
	}
	if err := n.Replace(withAddresses(before, addresses)); err != nil {
		return nil, err
	}
	return func() error { return n.Replace(before) }, nil
}

func withAddresses(sets []Set, addresses []netip.Addr) []Set {
	out := slices.Clone(sets)
	for i, s := range out {
		all := slices.Clone(s.Ranges)
		for _, a := range addresses {
			plain := a.Unmap().WithZone("")
			if plain.Is6() == s.IPv6 {
				all = append(all, Range{plain, plain})
			}
		}
		out[i].Ranges = union(all)
	}
	return out
}

// ranges is the inverse of elements. The kernel lists them in any order.
func ranges(elements []nftables.SetElement) []Range {
	type edge struct {
		at  netip.Addr
		end bool
	}
	var edges []edge
	for _, e := range elements {
		if a, ok := netip.AddrFromSlice(e.Key); ok {
			edges = append(edges, edge{a, e.IntervalEnd})
		}
	}
	slices.SortFunc(edges, func(a, b edge) int {
		return cmp.Or(a.at.Compare(b.at), cmp.Compare(order(a.end), order(b.end)))
	})
	var out []Range
	for i, e := range edges {
		if e.end {
			continue
		}
		last := highest(e.at)
		if i+1 < len(edges) {
			last = edges[i+1].at.Prev()
		}
		out = append(out, Range{e.at, last})
	}
	return out
}

// order sorts the end of a range before the beginning of the next one at the same address.
func order(end bool) int {
	if end {
		return 0
	}
	return 1
}

// highest returns the last address of the family.
func highest(a netip.Addr) netip.Addr { return lastOf(netip.PrefixFrom(a, 0)) }

// leftOutSet contains the addresses that may not connect to the Raft port. node.hcl does not fill it.
const leftOutSet = "left_out"

// Fence closes the Raft port to exactly these addresses. It leaves sets alone that are right, because the agent verifies
// the host after each change.
func (n Nftables) Fence(addresses []netip.Addr) error {
	var hosts []netip.Prefix
	for _, a := range addresses {
		a = a.Unmap()
		hosts = append(hosts, netip.PrefixFrom(a, a.BitLen()))
	}
	wanted := Pair(leftOutSet, hosts)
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
	return !inSet("monitoring", a) && !inSet("load_balancers", a) && n.IsPeer(a)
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
	present, _ := rangesOf(s)
	return slices.ContainsFunc(present, func(r Range) bool { return r.First.Compare(a) <= 0 && a.Compare(r.Last) <= 0 })
}

// rangesOf reads a set from the kernel.
func rangesOf(s Set) ([]Range, error) {
	elements, err := new(nftables.Conn).GetSetElements(kernelSet(s))
	return ranges(elements), err
}
