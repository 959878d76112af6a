package nft

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

// Rate limits and sets that rules fill depend on earlier packets. The sender of a persistent packet has chosen those.

// DependsOnEarlierPackets reports whether a persistent packet can get another verdict than a first one.
func (r Ruleset) DependsOnEarlierPackets() bool {
	depends := func(rule string) bool {
		return containsAny(rule, "limit rate", "(match limit", "(match recent", "(dynset")
	}
	for _, t := range r.Tables {
		for _, c := range t.Chains {
			if slices.ContainsFunc(c.Rules, depends) {
				return true
			}
		}
	}
	return false
}

// helpsSender reports whether a match of the rest of the rule brings a packet closer to being accepted.
func (m *matcher) helpsSender() truth {
	i := slices.IndexFunc(m.words, isVerdictWord)
	if i < 0 {
		return maybe
	}
	ends := m.verdict(strings.Join(m.words[i:], " "), "")
	switch {
	case !ends["accept"].peers.IsEmpty():
		return yes
	case !ends["drop"].peers.IsEmpty():
		return no
	}
	return maybe
}

// testRate evaluates a test of the rate of packets, whose result for a first packet is given.
func (m *matcher) testRate(atFirst truth) truth {
	if m.persistent {
		return m.helpsSender()
	}
	return atFirst
}

// entersSet reports whether the sender can put itself into a named set, and gains by that.
func (m *matcher) entersSet(op, operand string) truth {
	name, isNamed := strings.CutPrefix(operand, "@")
	if !m.persistent || !isNamed {
		return no
	}
	gains := m.helpsSender()
	if op == "!=" {
		gains = gains.not()
	}
	if gains == no {
		return no
	}
	byUnreadRule := m.filled[objectName{m.table.Family, m.table.Name, ""}]
	return max(m.filled[objectName{m.table.Family, m.table.Name, name}], byUnreadRule)
}

// filling matches a rule that changes a set. Its parts are the tests before that, the set, and the field that is added.
var filling = lazy.Regexp(`^(.*?)unknown\(dynset ?([^ )]*) ?([^)]*)\)`)

// filledSets says for each set that rules change whether any other machine can add its address.
func (r Ruleset) filledSets() map[objectName]truth {
	out := map[objectName]truth{}
	for _, t := range r.Tables {
		for _, c := range t.Chains {
			for _, rule := range c.Rules {
				noteFilled(out, t, c, rule)
			}
		}
	}
	return out
}

func noteFilled(filled map[objectName]truth, t Table, c Chain, rule string) {
	restricted := c.Hook != "input" && c.Hook != "prerouting"
	for strings.Contains(rule, "(dynset") {
		parts := filling().FindStringSubmatch(rule)
		if parts == nil {
			return
		}
		tests, set, field := parts[1], parts[2], parts[3]
		restricted = restricted || containsAny(tests, "addr", "iif", "mark", "established", "@", "unknown(")
		addsAnybody := !restricted && strings.HasSuffix(field, " saddr")
		name := objectName{t.Family, t.Name, set}
		filled[name] = max(filled[name], maybe, truthOf(addsAnybody))
		rule = rule[len(parts[0]):]
	}
}
