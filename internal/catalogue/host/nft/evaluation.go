package nft

import (
	"slices"
	"strings"
)

// outcomes are the ways in which a rule or a chain may end: "accept", "drop", "return" to the calling chain, "continue"
// with the next rule, or "dnat" with its target. A peer is in several if an expression is unknown.
type outcomes map[string]ending

// ending contains the peers whose packets may end in one way, and the last rule that ends any of them so.
type ending struct {
	peers Addresses
	rule  string
}

func (o outcomes) add(end string, peers Addresses, rule string) {
	if peers.IsEmpty() {
		return
	}
	if earlier, ok := o[end]; ok {
		peers = peers.Union(earlier.peers)
	}
	o[end] = ending{peers, rule}
}

// evaluation runs the chains of one table, for all peers at once.
type evaluation struct {
	*Evaluator
	table      Table
	packet     fields
	persistent bool
	peerField  string // the field that varies: "ip saddr"
	peers      Addresses
	translates bool                // The base chain is one of NAT.
	done       map[string]outcomes // of the regular chains
	doubts     map[string]bool     // rules that may or may not match, and decide if they do
}

func (e *evaluation) base(c Chain) outcomes {
	out := e.chain(c)
	out.add(c.Policy, out["return"].peers, e.where(c, "policy "+c.Policy))
	return out
}

func (e *evaluation) where(c Chain, what string) string {
	return e.table.Family + " " + e.table.Name + " " + c.Name + ": " + what
}

func (e *evaluation) chain(c Chain) outcomes {
	out := e.rules(c, e.relevantRules(c))
	out.add("return", out["continue"].peers, "")
	delete(out, "continue")
	return out
}

// rules evaluates consecutive rules. Halving them keeps the sets small: one by one, a chain with a rule for each banned
// address would take quadratic time.
func (e *evaluation) rules(c Chain, rules []string) outcomes {
	switch len(rules) {
	case 0:
		return outcomes{"continue": {peers: e.peers}}
	case 1:
		return e.rule(rules[0], e.where(c, rules[0]))
	}
	half := len(rules) / 2
	out := e.rules(c, rules[:half])
	remaining, continues := out["continue"]
	if !continues {
		return out
	}
	delete(out, "continue")
	for end, later := range e.rules(c, rules[half:]) {
		out.add(end, e.both(later.peers, remaining.peers), later.rule)
	}
	return out
}

// both intersects two parts of the peers. Most rules concern all peers, and then no set is copied.
func (e *evaluation) both(a, b Addresses) Addresses {
	switch {
	case slices.Equal(a.bounds, e.peers.bounds):
		return b
	case slices.Equal(b.bounds, e.peers.bounds):
		return a
	}
	return a.Intersect(b)
}

// call runs a regular chain, once for all rules that jump to it.
func (e *evaluation) call(name, by string) outcomes {
	if out, ok := e.done[name]; ok {
		return out
	}
	e.done[name] = e.anything(by) // for a loop, which the kernel does not accept
	if i := slices.IndexFunc(e.table.Chains, func(c Chain) bool { return c.Name == name }); i >= 0 {
		e.done[name] = e.chain(e.table.Chains[i])
	}
	return e.done[name]
}

// anything is the result of what is not known.
func (e *evaluation) anything(by string) outcomes {
	e.doubts[by] = true
	all := ending{e.peers, by}
	return outcomes{"accept": all, "drop": all, "continue": all}
}

// rule evaluates one rule; by names it.
func (e *evaluation) rule(text, by string) outcomes {
	branches, sure := e.match(text)
	if !sure {
		e.doubts[by] = true
	}
	out := outcomes{}
	unmatched := e.peers
	for _, b := range branches {
		for end, result := range e.verdict(b.verdict, by) {
			if !sure {
				result.rule = by
			}
			out.add(end, e.both(result.peers, b.peers), result.rule)
		}
		if sure {
			unmatched = unmatched.Minus(b.peers)
		}
	}
	out.add("continue", unmatched, by)
	return out
}

func (e *evaluation) verdict(v, by string) outcomes {
	name, chain, _ := strings.Cut(v, " ")
	all := ending{e.peers, by}
	switch name {
	case "accept", "drop", "return", "continue":
		return outcomes{name: all}
	case "reject":
		return outcomes{"drop": all}
	case "dnat":
		if e.translates {
			return outcomes{v: all}
		}
	case "goto":
		return e.call(chain, by)
	case "jump":
		out := outcomes{}
		for end, result := range e.call(chain, by) {
			if end == "return" {
				end = "continue"
			}
			out.add(end, result.peers, result.rule)
		}
		return out
	}
	return e.anything(by)
}
