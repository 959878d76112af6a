package nft

import (
	"bytes"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

// truth is the result of a test that may depend on something unknown.
type truth int

const (
	no truth = iota
	maybe
	yes
)

func truthOf(b bool) truth {
	if b {
		return yes
	}
	return no
}

func (t truth) not() truth { return yes - t }

// branch is a verdict that the packets of some peers may get: "accept", "jump CHAIN", ….
type branch struct {
	verdict string
	peers   Addresses
}

// match evaluates a rule in the normal form. Unless it is sure of the branches, the next rule may be the one that counts.
func (e *evaluation) match(rule string) (branches []branch, sure bool) {
	if reversePathFilter().MatchString(rule) {
		return nil, true
	}
	tokens, ok := ruleTokens(rule)
	if !ok {
		return []branch{{"unknown", e.peers}}, false
	}
	m := matcher{words: tokens, evaluation: e, matching: e.peers}
	result := yes
	for len(m.words) > 0 {
		if isVerdictWord(m.first()) {
			if m.peek("reject", "with", "tcp", "reset") && e.packet.lacks("tcp flags") { // it implies that the packet is TCP
				return nil, true
			}
			m.branch(strings.Join(m.words, " "))
			return m.branches, result == yes
		}
		result = min(result, m.next())
		if result == no {
			return nil, true
		}
	}
	return m.branches, result == yes
}

func isVerdictWord(word string) bool {
	return slices.Contains([]string{"accept", "drop", "reject", "return", "continue", "jump", "goto", "dnat"}, word)
}

// reversePathFilter matches the rule with which firewalld and others drop forged sources. A Packet is not forged.
var reversePathFilter = lazy.Regexp(`^(meta nfproto ipv[46] )?unknown\((fib|match rpfilter)\) (counter )?drop$`)

// matcher evaluates the expressions of a rule in turn.
type matcher struct {
	words
	*evaluation
	matching Addresses // the peers that have passed the tests so far
	branches []branch
}

func (m *matcher) branch(verdict string) {
	m.branches = append(m.branches, branch{verdict, m.matching})
}

// unreadTranslations are the expressions that give a packet a destination which the normal form does not show.
var unreadTranslations = []string{"unknown(nat)", "unknown(target DNAT)"}

// next evaluates one expression.
func (m *matcher) next() truth {
	if name, t, ok := m.words.field(); ok {
		if m.first() == "." {
			return m.testConcatenation(name)
		}
		return m.test(name, t)
	}
	word := m.take()
	switch word {
	case "counter":
		if m.first() == "name" {
			m.skip(2)
		}
		return yes
	case "comment":
		m.skip(1)
		return yes
	case "update": // It ends the rule if the packet has no account, or if the set is full.
		m.skip(slices.Index(m.words, "}") + 1)
		return maybe
	case "log":
		for slices.Contains(logOptions, m.first()) {
			m.skip(2)
		}
		return yes
	case "limit": // rate [over] 5/second burst 5 packets: the first packet is within it
		over := slices.Contains(m.words[:min(2, len(m.words))], "over")
		for len(m.words) > 0 && m.take() != "burst" {
		}
		m.skip(2)
		return m.testRate(truthOf(!over))
	}
	for !strings.HasSuffix(word, ")") && len(m.words) > 0 {
		word += " " + m.take()
	}
	switch {
	case word == "unknown(match limit)":
		return m.testRate(yes)
	case word == "unknown(match recent hits)":
		return m.testRate(no)
	case slices.Contains(unreadTranslations, word):
		m.branch("dnat to unknown")
		return maybe
	}
	for expression, result := range knownResults {
		if strings.HasPrefix(word, "unknown("+expression) {
			return result
		}
	}
	if !strings.HasPrefix(word, "unknown(") || slices.ContainsFunc(endings, func(e string) bool { return strings.HasPrefix(word, "unknown("+e) }) {
		m.branch("unknown")
	}
	return maybe
}

// knownResults are those of expressions without a normal form that are the same for all packets that Packet describes. What only
// logs or changes a packet always matches.
var knownResults = map[string]truth{
	"immediate": yes, "meta set": yes, "payload set": yes, "notrack": yes,
	"target AUDIT": yes, "target CHECKSUM": yes, "target CLASSIFY": yes, "target CONNMARK": yes, "target CONNSECMARK": yes,
	"target CT": yes, "target DSCP": yes, "target LOG": yes, "target MARK": yes, "target NFLOG": yes, "target SECMARK": yes,
	"target SET": yes, "target TCPMSS": yes, "target TRACE": yes,
	"match frag": no, "match rt": no, // IPv6 extension headers
}

// endings are the expressions without a normal form that may accept or drop a packet themselves.
var endings = []string{"objref", "queue", "reject", "synproxy", "target", "verdict", "vmap"}

var logOptions = []string{"prefix", "group", "snaplen", "queue-threshold", "level", "flags"}

var operators = []string{"==", "!=", "!", "<", "<=", ">", ">="}

// test compares a field of the packet: [& MASK] [OPERATOR] VALUE, where the value may be a set, or vmap MAP.
func (m *matcher) test(name string, t dataType) truth {
	mask := ""
	if m.first() == "&" {
		m.take()
		mask = strings.ReplaceAll(strings.Trim(m.first(), "()"), "|", ",")
		m.skip(1)
	}
	op := ""
	if slices.Contains(operators, m.first()) {
		op = m.take()
	}
	isMap := m.first() == "vmap"
	if isMap {
		m.take()
	}
	operand := m.first()
	elements, isSet := m.operand()
	if enters := m.entersSet(op, operand); enters != no && !m.packet.lacks(name) {
		isSender := name == m.peerField && strings.HasSuffix(name, " saddr")
		if enters == yes && isSender {
			return truthOf(op != "!=")
		}
		return maybe
	}
	if name == m.peerField && mask == "" {
		if isMap {
			return m.mapPeers(elements, t)
		}
		return m.testPeers(op, operand, elements)
	}
	value, known := t.parse(m.packet[name])
	present := !m.packet.lacks(name)
	if present && !known && isMap {
		m.branch("unknown")
	}
	switch {
	case !present:
		return no
	case !known:
		return maybe
	case isMap:
		return m.verdictOf(elements, value, t)
	case isSet && op == "!=":
		return t.find(elements, value).not()
	case isSet:
		return t.find(elements, value)
	}
	i, ok := t.interval(elements[0])
	if mask != "" {
		bits, isMask := t.parse(mask)
		value, ok = and(value, bits), ok && isMask
	}
	if !ok {
		return maybe
	}
	switch op {
	case "!=":
		return truthOf(!i.contains(value))
	case "!":
		return truthOf(!nonzero(and(value, i.lo)))
	case "<":
		return truthOf(bytes.Compare(value, i.lo) < 0)
	case "<=":
		return truthOf(bytes.Compare(value, i.lo) <= 0)
	case ">":
		return truthOf(bytes.Compare(value, i.lo) > 0)
	case ">=":
		return truthOf(bytes.Compare(value, i.lo) >= 0)
	}
	if t.flags && op == "" {
		return truthOf(nonzero(and(value, i.lo)))
	}
	return truthOf(i.contains(value))
}

// verdictOf looks a value up in a verdict map, and puts the verdict in place of the map.
func (m *matcher) verdictOf(elements []string, value []byte, t dataType) truth {
	result := no
	for _, e := range elements {
		key, verdict, _ := strings.Cut(e, " : ")
		switch t.find([]string{key}, value) {
		case yes:
			m.words = append(strings.Fields(verdict), m.words...)
			return yes
		case maybe:
			m.branch(verdict)
			result = maybe
		}
	}
	return result
}

// operand reads a value, a named set, or an anonymous set or map.
func (m *matcher) operand() (elements []string, isSet bool) {
	if len(m.words) == 0 {
		return []string{""}, false
	}
	word := m.take()
	if name, ok := strings.CutPrefix(word, "@"); ok {
		i := slices.IndexFunc(m.table.Sets, func(s Set) bool { return s.Name == name })
		if i < 0 {
			return []string{"unknown"}, true
		}
		return m.table.Sets[i].Elements, true
	}
	if word != "{" {
		return []string{word}, false
	}
	element := ""
	for len(m.words) > 0 && word != "}" {
		switch word = m.take(); {
		case word != "," && word != "}":
			element = strings.TrimPrefix(element+" "+word, " ")
		case element != "":
			elements, element = append(elements, element), ""
		}
	}
	return elements, true
}

// find looks for a value among the elements of a set.
func (t dataType) find(elements []string, value []byte) truth {
	result := no
	for _, e := range elements {
		i, ok := t.interval(e)
		switch {
		case e == "*", ok && i.contains(value):
			return yes
		case !ok:
			result = maybe
		}
	}
	return result
}

// contains reports whether a value is in the range. Of an interface name with a final *, the range has the part before it.
func (i interval) contains(value []byte) bool {
	if len(i.lo) < len(value) {
		return bytes.HasPrefix(value, i.lo)
	}
	return bytes.Compare(i.lo, value) <= 0 && bytes.Compare(value, i.hi) <= 0
}

func and(a, b []byte) []byte {
	out := make([]byte, min(len(a), len(b)))
	for i := range out {
		out[i] = a[i] & b[i]
	}
	return out
}

func nonzero(b []byte) bool { return len(bytes.Trim(b, "\x00")) != 0 }
