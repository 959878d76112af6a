package firewall

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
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
			if len(s.Ranges)+len(s.Ports)+len(s.ByPort) > 0 && !s.Optional {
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
		"if an earlier release hardened this host, harden it again or remove "+key+" from node.hcl; otherwise check nftables.service")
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
