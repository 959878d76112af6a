// Package nft reads the nftables ruleset from the kernel. Rules are written in a normal form, so that the rules in the kernel
// can be compared with the expected ones as text.
package nft

import (
	"net/netip"
	"strconv"
	"strings"
)

// Ruleset is the nftables state of the host's network namespace. Rules are in the
// normal form of NormalRule.
type Ruleset struct {
	Tables []Table `json:"tables"`
}

// Table is one nftables table.
//
// A dormant table has no hooks: the kernel keeps its rules and applies none of them.
type Table struct {
	Family  string  `json:"family"` // "inet", "ip", "ip6", …
	Name    string  `json:"name"`
	Dormant bool    `json:"dormant,omitempty"`
	Chains  []Chain `json:"chains"` // by name
	Sets    []Set   `json:"sets"`   // by name, without anonymous ones: those are part of their rule
}

// Chain is a chain; Hook is empty for a regular chain and in a dormant table.
type Chain struct {
	Name     string   `json:"name"`
	Type     string   `json:"type"`   // "filter", "nat", "route"
	Hook     string   `json:"hook"`   // "input", "output", "forward", …
	Policy   string   `json:"policy"` // "drop", "accept"
	Priority int32    `json:"priority"`
	Rules    []string `json:"rules"` // in order
}

// Set is a named set. Elements are sorted by value; those of an address set are joined as
// NormalElements does it. A catch-all element is "*"; what is unsupported is "unknown(…)".
type Set struct {
	Name     string   `json:"name"`
	Elements []string `json:"elements"`
}

// Contains reports whether a set of addresses, or of addresses with single ports, contains a destination.
func (s Set) Contains(to netip.AddrPort) bool {
	for _, element := range s.Elements {
		addresses, port, hasPort := strings.Cut(element, " . ")
		if hasPort && port != strconv.Itoa(int(to.Port())) {
			continue
		}
		i, ok := addressType(to.Addr().BitLen() / 8).interval(addresses)
		if ok && addressesOf(i.addresses()).Contains(to.Addr()) {
			return true
		}
	}
	return false
}
