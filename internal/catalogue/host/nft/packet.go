package nft

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Packet is the first packet of a new connection between two hosts.
type Packet struct {
	Hook        string // "input", "output" or "forward"
	Interface   string // by which it arrives, or leaves at the hook output: "eth0"
	Exit        string // the interface by which a forwarded packet leaves
	Source      netip.Addr
	Destination netip.Addr
	Protocol    string         // "tcp" or "udp"
	SourcePort  uint16         // 0 stands for EphemeralPort
	Port        uint16         // destination
	Original    netip.AddrPort // the host's own address and port, if NAT has replaced them by the destination
	Persistent  bool           // Its sender has sent other packets before, as many as help it through.
}

// EphemeralPort is a source port that a kernel may choose.
const EphemeralPort = 49152

// With returns the packet with a peer in place of the address that it lacks.
func (p Packet) With(peer netip.Addr) Packet {
	p.Source = cmp.Or(p.Source, peer)
	p.Destination = cmp.Or(p.Destination, peer)
	return p
}

func (p Packet) family() string {
	if p.Source.Is4() || p.Destination.Is4() {
		return "ip"
	}
	return "ip6"
}

// fields are the values of a packet by the names that rules have for them. A field that is missing is not in the packet: no test
// of it matches, not even "!=". An empty value is unknown.
type fields map[string]string

func (f fields) lacks(name string) bool {
	_, present := f[name]
	return !present
}

// fieldsIn returns the packet as a base chain sees it.
func (p Packet) fieldsIn(c Chain) fields {
	const tracking, translation = -200, -100 // the kernel's priorities at the hook prerouting
	before := func(priority int32) bool {
		return c.Hook == "ingress" || c.Hook == "prerouting" && c.Priority <= priority
	}
	if p.Original.IsValid() && before(translation) {
		p.Hook = "input"
		p.Destination = p.Original.Addr()
		p.Port = p.Original.Port()
		p.Original = netip.AddrPort{}
	}
	out := p.fields()
	if before(tracking) {
		out["ct state"] = ""
	}
	return out
}

func (p Packet) fields() fields {
	sourcePort := strconv.Itoa(int(cmp.Or(p.SourcePort, EphemeralPort)))
	port := strconv.Itoa(int(p.Port))
	out := fields{
		"meta l4proto":        p.Protocol,
		"th sport":            sourcePort,
		"th dport":            port,
		p.Protocol + " sport": sourcePort,
		p.Protocol + " dport": port,
		"ct state":            "new",
		"ct status":           "0x0",
		"ct direction":        "original",
		"meta mark":           "0",
		"meta pkttype":        "host",
		"meta skuid":          "", // A packet does not say who sent it.
	}
	if p.Original.IsValid() {
		out["ct status"] = "dnat"
	}
	if p.Protocol == "tcp" {
		out["tcp flags"] = "syn"
	}
	if p.family() == "ip" {
		out["meta nfproto"], out["ip protocol"] = "ipv4", p.Protocol
		out["ip saddr"], out["ip daddr"] = p.Source.String(), p.Destination.String()
	} else {
		out["meta nfproto"], out["ip6 nexthdr"] = "ipv6", p.Protocol
		out["ip6 saddr"], out["ip6 daddr"] = p.Source.String(), p.Destination.String()
	}
	here, there := "iif", "oif"
	out["fib saddr type"], out["fib daddr type"] = "unicast", "local"
	if p.Hook == "output" {
		here, there = there, here
		out["fib saddr type"], out["fib daddr type"] = "local", "unicast"
	}
	if p.Interface == "lo" {
		out["fib saddr type"], out["fib daddr type"] = "local", "local"
	}
	out[here], out[here+"name"] = quoted(p.Interface), quoted(p.Interface)
	out[there], out[there+"name"] = "", "" // the kernel compares with an empty name
	if p.Hook == "forward" {
		out["oif"], out["oifname"] = quoted(p.Exit), quoted(p.Exit)
		out["fib daddr type"] = "unicast"
	}
	return out
}

// changes are expressions that give a field another value than new packets have.
var changes = map[string]string{
	"unknown(meta set 3)":      "meta mark",
	"unknown(target MARK)":     "meta mark",
	"unknown(target CONNMARK)": "meta mark",
	"unknown(notrack)":         "ct state",
	"unknown(target CT)":       "ct state",
}

// changedFields lists the fields that any rule may change, before a packet's hook or at it.
func (r Ruleset) changedFields() []string {
	var out []string
	for _, t := range r.Tables {
		for _, c := range t.Chains {
			for _, rule := range c.Rules {
				for expression, field := range changes {
					if strings.Contains(rule, expression) && !slices.Contains(out, field) {
						out = append(out, field)
					}
				}
			}
		}
	}
	return out
}
