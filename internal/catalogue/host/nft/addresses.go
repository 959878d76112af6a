package nft

import (
	"iter"
	"math"
	"net/netip"
	"slices"
)

// Addresses is an immutable set of addresses of one family. The zero value is empty.
type Addresses struct {
	// bounds are, in ascending order, the first address of each range and the first address after it. A range that
	// reaches the end of the address space has no second bound.
	bounds []netip.Addr
}

// Range contains its first and its last address.
type Range struct{ First, Last netip.Addr }

// Network returns the addresses of a prefix.
func Network(p netip.Prefix) Addresses {
	return addressesOf(prefixInterval(p.Addr().AsSlice(), p.Bits()).addresses())
}

func (i interval) addresses() Range {
	first, _ := netip.AddrFromSlice(i.lo)
	last, _ := netip.AddrFromSlice(i.hi)
	return Range{first, last}
}

// addressesOf joins ranges, which it sorts in place.
func addressesOf(ranges ...Range) Addresses {
	slices.SortFunc(ranges, func(a, b Range) int { return a.First.Compare(b.First) })
	bounds := make([]netip.Addr, 0, 2*len(ranges))
	for _, r := range ranges {
		after := r.Last.Next()
		switch last := len(bounds) - 1; {
		case last < 0 || bounds[last].Less(r.First):
			bounds = append(bounds, r.First, after)
		case bounds[last].Less(after):
			bounds[last] = after
		}
		if !after.IsValid() {
			return Addresses{bounds[:len(bounds)-1]}
		}
	}
	return Addresses{bounds}
}

// IsEmpty reports whether the set contains no address.
func (a Addresses) IsEmpty() bool { return len(a.bounds) == 0 }

// Contains reports whether an address is in the set.
func (a Addresses) Contains(address netip.Addr) bool {
	return !a.Intersect(addressesOf(Range{address, address})).IsEmpty()
}

// First returns the lowest address of a set that is not empty.
func (a Addresses) First() netip.Addr { return a.bounds[0] }

// Union returns the addresses that are in either set.
func (a Addresses) Union(b Addresses) Addresses {
	if b.IsEmpty() {
		return a
	}
	return a.combine(b, func(inA, inB bool) bool { return inA || inB })
}

// Intersect returns the addresses that are in both sets.
func (a Addresses) Intersect(b Addresses) Addresses {
	return a.combine(b, func(inA, inB bool) bool { return inA && inB })
}

// Minus returns the addresses that are not in b.
func (a Addresses) Minus(b Addresses) Addresses {
	if b.IsEmpty() {
		return a
	}
	return a.combine(b, func(inA, inB bool) bool { return inA && !inB })
}

// combine passes the bounds of both sets in order. An address is in a set after an odd number of its bounds.
func (a Addresses) combine(b Addresses, keep func(inA, inB bool) bool) Addresses {
	var out []netip.Addr
	for i, j := 0, 0; i < len(a.bounds) || j < len(b.bounds); {
		inA, inB := i%2 == 1, j%2 == 1
		before := keep(inA, inB)
		var passed []netip.Addr // Either each of these bounds changes the result, or none does.
		var after bool
		switch order := compareFirst(a.bounds[i:], b.bounds[j:]); {
		case order < 0:
			passed = below(a.bounds[i:], b.bounds[j:])
			after = keep(!inA, inB)
			i += len(passed)
		case order > 0:
			passed = below(b.bounds[j:], a.bounds[i:])
			after = keep(inA, !inB)
			j += len(passed)
		default:
			passed = a.bounds[i : i+1]
			after = keep(!inA, !inB)
			i++
			j++
		}
		if before != after {
			out = append(out, passed...)
		}
	}
	return Addresses{out}
}

// below returns the bounds that are lower than all others, which the first one is.
func below(bounds, others []netip.Addr) []netip.Addr {
	if len(others) == 0 {
		return bounds
	}
	n, _ := slices.BinarySearchFunc(bounds[1:], others[0], netip.Addr.Compare)
	return bounds[:1+n]
}

// compareFirst compares the first elements of two lists. An empty list comes last.
func compareFirst(a, b []netip.Addr) int {
	if len(a) == 0 || len(b) == 0 {
		return len(b) - len(a)
	}
	return a[0].Compare(b[0])
}

// Ranges lists the set in ascending order.
func (a Addresses) Ranges() iter.Seq[Range] {
	return func(yield func(Range) bool) {
		for pair := range slices.Chunk(a.bounds, 2) {
			r := Range{First: pair[0]}
			if len(pair) == 2 {
				r.Last = pair[1].Prev()
			} else {
				r.Last = prefixInterval(r.First.AsSlice(), 0).addresses().Last
			}
			if !yield(r) {
				return
			}
		}
	}
}

// Share returns the set's part of all addresses of its family, between 0 and 1.
func (a Addresses) Share() float64 {
	share := 0.0
	for r := range a.Ranges() {
		share += math.Ldexp(r.Size(), -r.First.BitLen())
	}
	return share
}

// Size returns the number of addresses.
func (r Range) Size() float64 {
	first, last := r.First.As16(), r.Last.As16()
	distance := 0.0
	for i := range first {
		distance = distance*256 + float64(last[i]) - float64(first[i])
	}
	return distance + 1
}

// String writes the range as nft does.
func (r Range) String() string {
	return addressType(r.First.BitLen() / 8).text(interval{r.First.AsSlice(), r.Last.AsSlice()})
}
