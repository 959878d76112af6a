package nft

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

// Evaluator follows packets through a ruleset, and remembers what is the same for all of them. It is for one goroutine.
type Evaluator struct {
	tables        []Table
	changedFields []string
	sets          map[setName]Addresses
	filled        map[objectName]truth
	indexes       map[objectName]portIndex
}

// objectName identifies a chain or a set.
type objectName struct{ family, table, name string }

type setName struct{ family, table, name, field string }

// Evaluator prepares the evaluation of packets.
func (r Ruleset) Evaluator() *Evaluator {
	var out Ruleset
	for _, t := range r.Tables {
		t.Sets = slices.Clone(t.Sets)
		t.Chains = slices.Clone(t.Chains)
		for i, c := range t.Chains {
			t.Chains[i].Rules = t.joinBans(c.Rules)
		}
		out.Tables = append(out.Tables, t)
	}
	return &Evaluator{
		tables: out.Tables, changedFields: out.changedFields(), filled: out.filledSets(),
		sets: map[setName]Addresses{}, indexes: map[objectName]portIndex{},
	}
}

// ban matches a rule that denies an address or a network. Its parts are the address and the texts around it.
var ban = lazy.Regexp(`^(.*?\bip6? [sd]addr )([0-9a-f.:/-]+)((?: .*)? (?:drop|reject[a-z6 -]*))$`)

// joinBans replaces each long series of bans, as fail2ban writes them, by one rule with a set that it adds to the table.
func (t *Table) joinBans(rules []string) []string {
	const shortest = 16
	var out []string
	for len(rules) >= shortest {
		before, addresses, after := leadingBans(rules)
		if len(addresses) < shortest {
			out = append(out, rules[0])
			rules = rules[1:]
			continue
		}
		name := fmt.Sprintf("(bans-%d)", len(t.Sets)) // nft allows no such name.
		t.Sets = append(t.Sets, Set{Name: name, Elements: addresses})
		out = append(out, before+"@"+name+after)
		rules = rules[len(addresses):]
	}
	return append(out, rules...)
}

// leadingBans returns the addresses of the first rules, as far as these are bans that differ in nothing else.
func leadingBans(rules []string) (before string, addresses []string, after string) {
	if !strings.Contains(rules[0], "addr ") {
		return "", nil, ""
	}
	parts := ban().FindStringSubmatch(rules[0])
	if parts == nil {
		return "", nil, ""
	}
	before, after = parts[1], parts[3]
	for _, rule := range rules {
		rest, begins := strings.CutPrefix(rule, before)
		address, ends := strings.CutSuffix(rest, after)
		if !begins || !ends || strings.ContainsAny(address, " @") {
			break
		}
		addresses = append(addresses, address)
	}
	return before, addresses, after
}

// peersIn returns the addresses among the elements of an operand. It reads those of a named set only once.
func (e *evaluation) peersIn(operand string, elements []string) (Addresses, bool) {
	name := setName{e.table.Family, e.table.Name, operand, e.peerField}
	if known, ok := e.sets[name]; ok {
		return known, true
	}
	peers, ok := fieldTypes[e.peerField].addresses(elements)
	if ok && strings.HasPrefix(operand, "@") {
		e.sets[name] = peers
	}
	return peers, ok
}
