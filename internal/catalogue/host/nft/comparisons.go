package nft

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
)

// comparison contains values of a field that one test of a rule treats alike.
type comparison struct {
	op     string // an operator, "vmap", "&" for a mask, or ""
	values []string
}

// comparisons lists the tests of some fields in the rules that contain any of some texts.
func (r Ruleset) comparisons(texts []string, fields ...string) []comparison {
	var out []comparison
	for _, t := range r.Tables {
		for _, c := range t.Chains {
			for _, rule := range c.Rules {
				if containsAny(rule, texts...) {
					out = append(out, t.comparisonsIn(rule, fields...)...)
				}
			}
		}
	}
	return out
}

func containsAny(rule string, texts ...string) bool {
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(rule, text) })
}

func (t Table) comparisonsIn(rule string, fields ...string) []comparison {
	tokens, _ := ruleTokens(rule)
	m := matcher{words: tokens, evaluation: &evaluation{table: t}}
	var out []comparison
	for len(m.words) > 0 {
		first, _, isField := m.field()
		if !isField {
			m.take()
			continue
		}
		names, _ := m.joinedFields(first)
		if column := slices.IndexFunc(names, func(name string) bool { return slices.Contains(fields, name) }); column >= 0 {
			out = append(out, m.compared(column)...)
		}
	}
	return out
}

// compared reads the rest of a test, of which one of the concatenated fields or the only field is wanted.
func (m *matcher) compared(column int) []comparison {
	op := ""
	if first := m.first(); first == "&" || first == "vmap" || slices.Contains(operators, first) {
		op = m.take()
	}
	elements, _ := m.operand()
	alike := map[string][]string{} // by the other fields and the verdict
	for _, element := range elements {
		key, verdict, _ := strings.Cut(element, " : ")
		values := strings.Split(key, " . ")
		if column >= len(values) {
			continue
		}
		value := values[column]
		values[column] = verdict
		rest := strings.Join(values, " . ")
		alike[rest] = append(alike[rest], value)
	}
	var out []comparison
	for _, rest := range slices.Sorted(maps.Keys(alike)) {
		out = append(out, comparison{op, alike[rest]})
	}
	return out
}

// DestinationKeys gives the same key to addresses that no rule tells apart as destinations.
func (r Ruleset) DestinationKeys(addresses []netip.Addr) map[netip.Addr]string {
	keys := map[netip.Addr]string{}
	for _, family := range []string{"ip", "ip6"} {
		field := family + " daddr"
		var sets []Addresses
		exact := true
		for _, c := range r.comparisons([]string{field}, field) {
			named, readable := fieldTypes[field].addresses(c.values)
			exact = exact && readable && slices.Contains([]string{"", "==", "!=", "vmap"}, c.op)
			sets = append(sets, named)
		}
		for _, address := range addresses {
			switch {
			case Packet{Destination: address}.family() != family:
			case exact:
				keys[address] = family + membership(address, sets)
			default:
				keys[address] = address.String()
			}
		}
	}
	return keys
}

func membership(address netip.Addr, sets []Addresses) string {
	inside := make([]byte, len(sets))
	for i, set := range sets {
		if set.Contains(address) {
			inside[i] = 1
		}
	}
	return string(inside)
}
