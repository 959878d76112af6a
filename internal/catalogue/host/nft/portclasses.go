package nft

import (
	"math"
	"slices"
)

// PortClass stands for ports that no rule tells apart, so that one packet decides about all of them.
type PortClass struct {
	First uint16
	Size  int
}

// PortClasses divides the ports from 1 to 65535 into classes.
type PortClasses struct {
	All []PortClass // by their first ports
	of  []int32     // the index in All for each port
}

// Of returns the class of a port.
func (c PortClasses) Of(port uint16) PortClass { return c.All[c.of[port]] }

// SourceClasses classifies the source ports of a protocol.
func (r Ruleset) SourceClasses(protocol string) PortClasses {
	return classify(r.portGroups(protocol, "sport", "sport"))
}

// DestinationClasses classifies the destination ports of a protocol.
func (r Ruleset) DestinationClasses(protocol string) PortClasses {
	return classify(r.portGroups(protocol, "dport", "dport"))
}

// classify lets each group split the classes into the ports inside it and those outside.
func classify(groups [][]Ports) PortClasses {
	labels := make([]int32, math.MaxUint16+1)
	next := int32(1)
	for _, group := range slices.CompactFunc(groups, slices.Equal) {
		firstNew := next
		inside := map[int32]int32{}
		for _, r := range group {
			for port := int(r.First); port <= int(r.Last); port++ {
				old := labels[port]
				if old >= firstNew { // The group's ranges overlap.
					continue
				}
				if inside[old] == 0 {
					inside[old] = next
					next++
				}
				labels[port] = inside[old]
			}
		}
	}
	out := PortClasses{of: make([]int32, len(labels))}
	indexes := map[int32]int32{}
	for port := 1; port < len(labels); port++ {
		i, known := indexes[labels[port]]
		if !known {
			i = int32(len(out.All))
			indexes[labels[port]] = i
			out.All = append(out.All, PortClass{First: uint16(port)})
		}
		out.All[i].Size++
		out.of[port] = i
	}
	return out
}
