package nft

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
)

// Ports is a range of ports. It contains its first and its last port.
type Ports struct{ First, Last uint16 }

// Contains reports whether a port is in the range.
func (p Ports) Contains(port uint16) bool { return p.First <= port && port <= p.Last }

// DestinationPorts lists the destination ports of a protocol that any rule names.
func (r Ruleset) DestinationPorts(protocol string) []Ports {
	return r.ports(protocol, "dport", "dport")
}

// TranslatedPorts lists the destination ports of a protocol in the rules that give a packet another destination.
func (r Ruleset) TranslatedPorts(protocol string) []Ports {
	return r.ports(protocol, "dport", append([]string{"dnat to "}, unreadTranslations...)...)
}

// ports lists the ports of one side in the rules that contain any of some texts.
func (r Ruleset) ports(protocol, side string, texts ...string) []Ports {
	out := slices.Concat(r.portGroups(protocol, side, texts...)...)
	slices.SortFunc(out, func(a, b Ports) int { return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Last, b.Last)) })
	return slices.Compact(out)
}

// portGroups is ports with the ranges together that a test treats alike.
func (r Ruleset) portGroups(protocol, side string, texts ...string) [][]Ports {
	var out [][]Ports
	for _, c := range r.comparisons(texts, protocol+" "+side, "th "+side) {
		if c.op != "&" {
			out = append(out, c.ports())
			continue
		}
		const block = 4096 // A mask may tell any blocks of ports apart.
		for last := block - 1; last < math.MaxUint16; last += block {
			out = append(out, []Ports{{0, uint16(last)}})
		}
	}
	return out
}

// ports returns the ranges among the values.
func (c comparison) ports() []Ports {
	var out []Ports
	for _, value := range c.values {
		if i, ok := typePort.interval(value); ok {
			named := Ports{binary.BigEndian.Uint16(i.lo), binary.BigEndian.Uint16(i.hi)}
			out = append(out, named.after(c.op))
		}
	}
	return out
}

// after returns the range that a port stands for after an operator.
func (p Ports) after(op string) Ports {
	switch op {
	case "<":
		return Ports{0, p.First - 1}
	case "<=":
		return Ports{0, p.First}
	case ">":
		return Ports{p.First + 1, math.MaxUint16}
	case ">=":
		return Ports{p.First, math.MaxUint16}
	}
	return p
}
