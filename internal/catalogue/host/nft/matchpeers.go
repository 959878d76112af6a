package nft

import (
	"maps"
	"slices"
	"strings"
)

// The tests in this file concern the address that varies. They narrow the peers to which the rest of a rule applies.

// testPeers compares the peer with the elements of a set.
func (m *matcher) testPeers(op, operand string, elements []string) truth {
	named, ok := m.peersIn(operand, elements)
	switch {
	case !ok:
		return maybe
	case op == "" || op == "==":
		m.matching = m.matching.Intersect(named)
	case op == "!=":
		m.matching = m.matching.Minus(named)
	default:
		return maybe
	}
	return truthOf(!m.matching.IsEmpty())
}

// mapPeers looks the peer up in a verdict map.
func (m *matcher) mapPeers(elements []string, t dataType) truth {
	keys := map[string][]string{}
	for _, e := range elements {
		key, verdict, _ := strings.Cut(e, " : ")
		if key == "*" {
			m.words = strings.Fields(verdict)
			continue
		}
		keys[verdict] = append(keys[verdict], key)
	}
	for _, verdict := range slices.Sorted(maps.Keys(keys)) {
		named, ok := t.addresses(keys[verdict])
		if !ok {
			m.branch("unknown")
			return maybe
		}
		m.branches = append(m.branches, branch{verdict, m.matching.Intersect(named)})
		m.matching = m.matching.Minus(named)
	}
	return yes
}

// testConcatenation looks several fields up in one set: "ip saddr . tcp dport @services".
func (m *matcher) testConcatenation(first string) truth {
	names, ok := m.joinedFields(first)
	if !ok {
		return maybe
	}
	operand := m.first()
	elements, _ := m.operand()
	if slices.ContainsFunc(names, m.packet.lacks) {
		return no
	}
	if m.entersSet("", operand) != no {
		return maybe
	}
	var peers []string
	for _, e := range elements {
		switch peer, result := m.testElement(names, strings.Split(e, " . ")); result {
		case maybe:
			return maybe
		case yes:
			peers = append(peers, peer)
		}
	}
	return m.testPeers("", "", peers)
}

// joinedFields reads the fields that are concatenated with the one before them, and returns all their names.
func (m *matcher) joinedFields(first string) ([]string, bool) {
	names := []string{first}
	for m.first() == "." {
		m.take()
		name, _, ok := m.field()
		if !ok {
			return nil, false
		}
		names = append(names, name)
	}
	return names, true
}

// testElement compares all fields but the peer with one element of a set, and returns the peers that the element names.
func (m *matcher) testElement(names, values []string) (peers string, result truth) {
	if len(values) != len(names) {
		return "", maybe
	}
	peers = "*"
	result = yes
	for i, name := range names {
		t := fieldTypes[name]
		switch value, known := t.parse(m.packet[name]); {
		case name == m.peerField:
			peers = values[i]
		case known:
			result = min(result, t.find(values[i:i+1], value))
		default:
			result = min(result, maybe)
		}
	}
	return peers, result
}

// addresses reads the elements of a set of addresses.
func (t dataType) addresses(elements []string) (Addresses, bool) {
	ranges := make([]Range, 0, len(elements))
	for _, e := range elements {
		if e == "*" {
			return addressesOf(prefixInterval(make([]byte, t.size), 0).addresses()), true
		}
		i, ok := t.interval(e)
		if !ok {
			return Addresses{}, false
		}
		ranges = append(ranges, i.addresses())
	}
	return addressesOf(ranges...), true
}
