package nft

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"
)

// Verdict is what the filter chains do with a packet.
type Verdict string

// The verdicts. Undecided means that the result depends on an expression that this package does not support.
const (
	Accepted  Verdict = "accepted"
	Dropped   Verdict = "dropped"
	Undecided Verdict = "undecided"
)

// Decision is a verdict with the rule that leads to it: "inet filter input: tcp dport 22 accept", or "inet filter input: policy drop".
// Of several chains that accept, it is the last one's. Rule is empty when no chain filters at the hook.
type Decision struct {
	Verdict Verdict
	Rule    string
}

// Decide evaluates the filter chains that a packet passes up to its hook. Rules of iptables-legacy are not part of
// nftables, and so not of a Ruleset.
func (v *Evaluator) Decide(p Packet) Decision {
	source := p.Source.Unmap()
	p.Source = netip.Addr{}
	p.Destination = p.Destination.Unmap()
	switch s := v.Survey(p, addressesOf(Range{source, source})); {
	case !s.Accepted.IsEmpty():
		return Decision{Accepted, s.acceptedBy}
	case !s.Undecided.IsEmpty():
		return Decision{Undecided, s.doubtedBy}
	default:
		return Decision{Dropped, s.DroppedBy}
	}
}

// Survey contains the verdicts for many peers. The packets of all other peers are dropped.
type Survey struct {
	Accepted, Undecided Addresses
	DroppedBy           string // the last rule that may drop a packet

	acceptedBy, doubtedBy string // These are exact only if there is one peer.
}

// Survey is Decide for many peers at once. They take the place of the address that the packet lacks, which is its source
// or its destination.
func (v *Evaluator) Survey(p Packet, peers Addresses) Survey {
	var s Survey
	var doubted Addresses
	// A chain of type route filters too: it is how the mangle table hooks into output.
	for _, base := range v.baseChains(p, "filter", "route") {
		e := v.evaluation(base, p, peers)
		out := e.base(base.chain)
		accept, drop := out["accept"], out["drop"]
		if base.chain.Hook == "ingress" { // A Chain does not say to which interface it is attached.
			accept.peers = peers
		}
		if base.chain.Hook == p.Hook {
			s.acceptedBy = accept.rule
		}
		if drop.rule != "" && e.doubts[accept.rule] {
			s.doubtedBy = cmp.Or(s.doubtedBy, accept.rule)
		}
		s.doubtedBy = cmp.Or(s.doubtedBy, drop.rule)
		s.DroppedBy = cmp.Or(drop.rule, s.DroppedBy)
		doubted = doubted.Union(drop.peers.Intersect(accept.peers))
		peers = accept.peers
	}
	s.Accepted = peers.Minus(doubted)
	s.Undecided = peers.Intersect(doubted)
	return s
}

// Translation is a new destination that the packets of some peers may get before they are routed.
type Translation struct {
	To    netip.AddrPort // not valid if the rule cannot be read
	Peers Addresses
	Sure  bool // The rule applies to all of Peers.
	Rule  string
}

// Translations evaluates the NAT chains for a packet that arrives from some peers, and that lacks its source.
func (v *Evaluator) Translations(p Packet, peers Addresses) []Translation {
	var found []Translation
	for _, base := range v.baseChains(p, "nat") {
		out := v.evaluation(base, p, peers).base(base.chain)
		peers = out["accept"].peers
		for _, end := range slices.Sorted(maps.Keys(out)) {
			target, translates := strings.CutPrefix(end, "dnat to ")
			if !translates {
				continue
			}
			to, _ := netip.ParseAddrPort(target)
			if address, err := netip.ParseAddr(target); err == nil {
				to = netip.AddrPortFrom(address, p.Port)
			}
			sure := out[end].peers.Intersect(peers).IsEmpty()
			found = append(found, Translation{To: to, Peers: out[end].peers, Sure: sure, Rule: out[end].rule})
		}
	}
	return found
}

type baseChain struct {
	table Table
	chain Chain
}

// baseChains lists the chains of some types that see the packet, in the order in which the kernel runs them.
func (v *Evaluator) baseChains(p Packet, types ...string) []baseChain {
	families := []string{"inet", "netdev", p.family()}
	hooks := []string{"ingress", "prerouting", p.Hook}
	if p.Hook == "output" {
		hooks = []string{p.Hook}
	}
	var out []baseChain
	for _, t := range v.tables {
		for _, c := range t.Chains {
			if slices.Contains(families, t.Family) && slices.Contains(hooks, c.Hook) && slices.Contains(types, c.Type) {
				out = append(out, baseChain{t, c})
			}
		}
	}
	slices.SortStableFunc(out, func(a, b baseChain) int {
		byHook := slices.Index(hooks, a.chain.Hook) - slices.Index(hooks, b.chain.Hook)
		return cmp.Or(byHook, cmp.Compare(a.chain.Priority, b.chain.Priority))
	})
	return out
}

func (v *Evaluator) evaluation(base baseChain, p Packet, peers Addresses) *evaluation {
	e := &evaluation{
		table: base.table, packet: p.fieldsIn(base.chain), peerField: p.family() + " saddr", peers: peers,
		translates: base.chain.Type == "nat", done: map[string]outcomes{}, doubts: map[string]bool{},
		Evaluator: v, persistent: p.Persistent,
	}
	if p.Source.IsValid() {
		e.peerField = p.family() + " daddr"
	}
	for _, name := range v.changedFields {
		e.packet[name] = ""
	}
	return e
}
