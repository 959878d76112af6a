package nft

import (
	"slices"
	"strconv"
	"strings"
)

// portIndex spares a packet the rules of a chain that require other ports. Since there is a packet for each port that a
// rule names, evaluating all rules for each would take quadratic time.
type portIndex struct {
	general []int // the positions of the rules that any port may match
	byPort  map[sidedPort][]int
}

type sidedPort struct{ side, port string }

var portSides = []string{"sport", "dport"}

// relevantRules returns the rules of a chain that the packet's ports may match, in their order.
func (e *evaluation) relevantRules(c Chain) []string {
	name := objectName{e.table.Family, e.table.Name, c.Name}
	index, known := e.indexes[name]
	if !known {
		index = e.table.indexPorts(c)
		e.indexes[name] = index
	}
	positions := slices.Clone(index.general)
	for _, side := range portSides {
		positions = append(positions, index.byPort[sidedPort{side, e.packet["th "+side]}]...)
	}
	slices.Sort(positions)
	rules := make([]string, 0, len(positions))
	for _, i := range slices.Compact(positions) {
		rules = append(rules, c.Rules[i])
	}
	return rules
}

func (t Table) indexPorts(c Chain) portIndex {
	index := portIndex{byPort: map[sidedPort][]int{}}
	for i, rule := range c.Rules {
		required := t.requiredPorts(rule)
		if len(required) == 0 {
			index.general = append(index.general, i)
		}
		for _, port := range required {
			index.byPort[port] = append(index.byPort[port], i)
		}
	}
	return index
}

// requiredPorts returns a few ports of which a packet needs one to match a rule, or nil.
func (t Table) requiredPorts(rule string) []sidedPort {
	for _, side := range portSides {
		if !strings.Contains(rule, side) {
			continue
		}
		tests := t.comparisonsIn(rule, "tcp "+side, "udp "+side, "th "+side)
		if len(tests) != 1 || tests[0].op != "" || containsAny(rule, side+" @", " . ") { // Rules may add to a named set.
			continue
		}
		if ports := tests[0].fewPorts(side); ports != nil {
			return ports
		}
	}
	return nil
}

// fewPorts enumerates the compared ports, unless they are many or cannot all be read.
func (c comparison) fewPorts(side string) []sidedPort {
	const most = 64
	ranges := c.ports()
	if len(ranges) != len(c.values) {
		return nil
	}
	var out []sidedPort
	for _, r := range ranges {
		if len(out)+int(r.Last-r.First) >= most {
			return nil
		}
		for port := int(r.First); port <= int(r.Last); port++ {
			out = append(out, sidedPort{side, strconv.Itoa(port)})
		}
	}
	return out
}
