package node

import (
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// EgressRule is an entry of firewall.egress. It has either a name or a network.
type EgressRule struct {
	Name    string // in lower case; "*.example.net" stands for every name below the domain
	Network netip.Prefix
	Port    uint16 // for TCP and UDP; 0 allows a network for all ports and protocols
}

// String returns the rule as node.hcl spells it.
func (r EgressRule) String() string {
	port := ":" + strconv.Itoa(int(r.Port))
	switch {
	case r.Name != "":
		return r.Name + port
	case r.Port == 0:
		return r.Network.String()
	case r.Network.Addr().Is6():
		return "[" + r.Network.String() + "]" + port
	}
	return r.Network.String() + port
}

// BlockedConnection is a destination that the server has tried to reach, and that the firewall does not allow.
type BlockedConnection struct {
	To netip.AddrPort `json:"to"`
	// Names are those for which the node's resolver has returned the address at that time.
	Names []string  `json:"names,omitempty"`
	Last  time.Time `json:"last"` // attempt
}

// Entry returns the narrowest entry of firewall.egress that allows the connection, or "" if there is none. It contains the
// name only if no other name can be meant.
func (b BlockedConnection) Entry() string {
	entry := b.To.String()
	if len(b.Names) == 1 && isDNSName(b.Names[0]) {
		entry = b.Names[0] + ":" + strconv.Itoa(int(b.To.Port()))
	}
	if _, problem, _ := parseEgress(entry); problem != "" || !b.To.IsValid() {
		return ""
	}
	return entry
}

func egressRule(key, text string) (string, error) {
	rule, problem, hint := parseEgress(text)
	if problem != "" {
		return invalid(hint, "%s: %q %s", key, text, problem)
	}
	return rule.String(), nil
}

func parseEgress(text string) (rule EgressRule, problem, hint string) {
	const example = `for example "db.example.net:5432", "10.4.0.7:636", "[2001:db8::7]:636" or "10.3.0.0/16"`
	if strings.Contains(text, "://") {
		return rule, "is a URL", "write its host and its port, " + example
	}
	host, port, hasPort := strings.Cut(text, ":")
	bracketed := strings.HasPrefix(text, "[")
	if bracketed {
		if host, port, hasPort = strings.Cut(text[1:], "]:"); !hasPort {
			return rule, "has no port", example
		}
	} else if strings.Contains(port, ":") { // IPv6
		host, hasPort = text, false
	}
	if hasPort {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 {
			return rule, "has an invalid port", "write one port from 1 to 65535, " + example
		}
		rule.Port = uint16(n)
	}
	if name := strings.TrimSuffix(strings.ToLower(host), "."); !bracketed && isDNSName(strings.TrimPrefix(name, "*.")) {
		if !hasPort {
			return rule, "has no port", `a name needs one, as in "` + name + `:443"`
		}
		rule.Name = name
		return rule, "", ""
	}
	if _, err := netip.ParseAddr(host); err != nil && !strings.Contains(host, "/") {
		return rule, "is not a valid address", example
	}
	rule.Network, problem, hint = parseNetwork(host)
	return rule, problem, hint
}

var dnsLabel = regexp.MustCompile(`^[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?$`)

// isDNSName refuses a name that ends in a number, because it is a mistyped address.
func isDNSName(name string) bool {
	last := ""
	for last = range strings.SplitSeq(name, ".") {
		if len(last) > 63 || !dnsLabel.MatchString(last) {
			return false
		}
	}
	return len(name) <= 253 && strings.Trim(last, "0123456789") != ""
}
