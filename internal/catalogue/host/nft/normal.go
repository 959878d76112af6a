package nft

import (
	"bytes"
	"slices"
	"strings"
)

// NormalRule writes a rule of nft's language as Ruleset reads it back from the kernel, so that
// the two can be compared as text. It is a no-op on a rule that is in the normal form already.
//
// The normal form is what `nft list ruleset` prints, for this part of the language, in which the
// matches stand in the order of the rule:
//
//	iifname "lo"                      oifname "lo"               (also with a final *)
//	iif "lo"                          oif "lo"
//	ct state established,related      ct state != invalid
//	ct status dnat                    ct direction original
//	meta l4proto tcp                  meta nfproto ipv4          ip protocol icmp
//	meta mark 0x00000001              meta mark & 0x000000ff == 0x00000001
//	meta pkttype multicast            fib daddr type local
//	ip saddr 10.0.0.0/8               ip6 daddr @egress6         (also !=, { … } and a-b)
//	tcp dport 8200                    udp sport { 67, 68 }       th dport 53
//	tcp flags syn                     tcp flags & (fin|syn|rst|ack) == syn
//	icmp type echo-request            icmpv6 type { nd-neighbor-solicit, nd-router-advert }
//	ct state vmap { established : accept, new : jump api }
//	meta skuid 0                      ip daddr . tcp dport @set  redirect to :53
//	dnat to 10.88.0.2:8200            update @set { meta skuid . ip daddr }
//	limit rate 5/second burst 5 packets
//	log prefix "drop: " level info
//	counter                           counter name "api"         comment "of iptables"
//	accept, drop, return, continue, jump CHAIN, goto CHAIN, reject
//
// with these decisions where nft's own output differs between its versions:
//
//   - the values of counters are left out, the burst of a limit is always there, the level of a log
//     only when it is not warn;
//   - elements of { … } are sorted, by value and not by name; when one of them is a range or a
//     prefix, those that touch are joined; a list of one element is that element;
//   - addresses are in their shortest form, a full-length prefix is left out;
//   - a test that a later match implies ("meta l4proto tcp" before "tcp dport") is left out;
//   - a verdict map is always written out, also one that has a name, and NormalRule leaves it as it is;
//   - matches of iptables-nft are written as the nftables expressions that do the same.
//
// Unsupported expressions are "unknown(…)" in a Ruleset, which no rule of this language contains. Text with an unclosed quote
// or brace is returned unchanged.
func NormalRule(rule string) string {
	tokens, ok := ruleTokens(rule)
	if !ok {
		return rule
	}
	n := normalizer{words: tokens}
	for len(n.words) > 0 {
		n.next()
	}
	return strings.Join(n.out, " ")
}

type normalizer struct {
	words
	out []string
}

// words are the tokens of a rule that are still to be read.
type words []string

func (w *words) take() string {
	first := (*w)[0]
	*w = (*w)[1:]
	return first
}

// field takes the name of a field that has a value.
func (w *words) field() (string, dataType, bool) {
	for size := min(3, len(*w)-1); size > 0; size-- {
		name := strings.Join((*w)[:size], " ")
		if t, ok := fieldTypes[name]; ok {
			w.skip(size)
			return name, t, true
		}
	}
	return "", dataType{}, false
}

// first is empty at the end.
func (w words) first() string {
	if len(w) == 0 {
		return ""
	}
	return w[0]
}

func (w *words) skip(count int) { *w = (*w)[min(count, len(*w)):] }

func (w words) peek(next ...string) bool {
	return len(w) >= len(next) && slices.Equal(w[:len(next)], next)
}

// fieldTypes are the matches whose values have a normal form of their own.
var fieldTypes = map[string]dataType{
	"iifname": typeIfname, "oifname": typeIfname, "iif": typeIfname, "oif": typeIfname,
	"meta skuid": typeUID, "meta mark": typeMark, "meta pkttype": typePacket, "fib saddr type": typeAddress, "fib daddr type": typeAddress,
	"ct status": typeCtStatus, "ct direction": typeCtDirection, "tcp flags": typeTCPFlags,
	"ct state": typeCtState, "meta l4proto": typeProto, "meta nfproto": typeNFProto,
	"ip protocol": typeProto, "ip saddr": typeIPv4, "ip daddr": typeIPv4,
	"ip6 nexthdr": typeProto, "ip6 saddr": typeIPv6, "ip6 daddr": typeIPv6,
	"tcp sport": typePort, "tcp dport": typePort, "udp sport": typePort, "udp dport": typePort,
	"th sport": typePort, "th dport": typePort,
	"icmp type": typeICMP, "icmp code": typeByte, "icmpv6 type": typeICMPv6, "icmpv6 code": typeByte,
}

func (n *normalizer) next() {
	if n.peek("meta", "iifname") || n.peek("meta", "oifname") {
		n.take()
	}
	if name, t, ok := n.field(); ok {
		n.out = append(n.out, name)
		n.value(t)
		return
	}
	switch word := n.take(); {
	case word == "," && len(n.out) > 0: // between the elements of a verdict map
		n.out[len(n.out)-1] += word
	case word == "counter":
		n.out = append(n.out, word)
		if len(n.words) >= 4 && n.words[0] == "packets" && n.words[2] == "bytes" {
			n.words = n.words[4:]
		}
	case word == "limit":
		n.limit()
	case word == "level":
		if n.peek("warn") {
			n.take()
			return
		}
		n.out = append(n.out, word)
	default:
		n.out = append(n.out, word)
	}
}

func (n *normalizer) limit() {
	n.out = append(n.out, "limit")
	for len(n.words) > 0 {
		word := n.take()
		n.out = append(n.out, word)
		if strings.Contains(word, "/") { // the rate ends here
			if !n.peek("burst") {
				n.out = append(n.out, "burst", "5", "packets")
			}
			return
		}
	}
}

func (n *normalizer) value(t dataType) {
	if n.peek("!=") || n.peek("==") || n.peek("!") {
		n.out = append(n.out, n.take())
	}
	if len(n.words) == 0 || n.peek("vmap") { // a verdict map stays as it is
		return
	}
	if !n.peek("{") {
		n.out = append(n.out, normalValue(t, n.take()))
		return
	}
	n.take()
	var elements []string
	for len(n.words) > 0 {
		word := n.take()
		if word == "}" {
			break
		}
		if word != "," {
			elements = append(elements, word)
		}
	}
	n.out = append(n.out, normalList(t, elements))
}

func normalValue(t dataType, s string) string {
	if i, ok := t.interval(s); ok {
		return t.text(i)
	}
	return s
}

func normalList(t dataType, elements []string) string {
	var list []interval
	ranges := false
	for _, e := range elements {
		i, ok := t.interval(e)
		if !ok {
			return "{ " + strings.Join(elements, ", ") + " }"
		}
		ranges = ranges || !bytes.Equal(i.lo, i.hi)
		list = append(list, i)
	}
	return braces(t.list(list, ranges))
}

// braces writes an anonymous set. Newer versions of nft write a set of one element as a plain
// comparison, which is the same rule.
func braces(elements []string) string {
	if len(elements) == 1 {
		return elements[0]
	}
	return "{ " + strings.Join(elements, ", ") + " }"
}

// ruleTokens splits a rule into words. A quoted string is one word, and so are the braces of a
// list and, inside them, its commas. It is not ok when a quote or a brace is not closed.
func ruleTokens(rule string) ([]string, bool) {
	var out []string
	inside := false
	for rule != "" {
		switch c := rule[0]; {
		case strings.IndexByte(" \t\r\n", c) >= 0:
			rule = rule[1:]
		case c == '{' || c == '}':
			if inside == (c == '{') {
				return nil, false
			}
			inside = !inside
			out, rule = append(out, rule[:1]), rule[1:]
		case c == ',' && inside:
			out, rule = append(out, rule[:1]), rule[1:]
		case c == '"': // nft knows no escapes
			end := strings.IndexByte(rule[1:], '"')
			if end < 0 {
				return nil, false
			}
			out, rule = append(out, rule[:end+2]), rule[end+2:]
		default:
			stops := " \t\r\n{}\""
			if inside {
				stops += ","
			}
			end := strings.IndexAny(rule, stops)
			if end < 0 {
				end = len(rule)
			}
			out, rule = append(out, rule[:end]), rule[end:]
		}
	}
	return out, !inside
}
