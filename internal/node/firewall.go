package node

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// Firewall is the firewall block: the addresses that may reach the node, and that the node may reach.
type Firewall struct {
	APIClients    Networks `hcl:"api_clients,optional" format:"network"`    // may reach the server's API
	ClusterPeers  Networks `hcl:"cluster_peers,optional" format:"network"`  // the other Raft members, both ways
	Monitoring    Networks `hcl:"monitoring,optional" format:"network"`     // may reach the telemetry port
	LoadBalancers Networks `hcl:"load_balancers,optional" format:"network"` // may reach the API and the telemetry port
	LogReceivers  Networks `hcl:"log_receivers,optional" format:"network"`  // receive the journal at the image's log_port
	ACMEServers   Networks `hcl:"acme_servers,optional" format:"network"`   // may reach port 80 during an ACME order
	Egress        Networks `hcl:"egress,optional" format:"egress rule"`     // the node may connect to them

	// PeerNetworks are where further members may appear. [Parse] adds them to ClusterPeers, but not to [Identity.Peers].
	PeerNetworks Networks `hcl:"peer_networks,optional" format:"network"`

	// PublicAPI lets every address reach the API, but not the further listeners.
	PublicAPI bool `hcl:"public_api,optional"`
	// HideUninitialised keeps clients away until the server is initialised, because sys/init needs no token.
	// Stating the default also sets [Identity.JoinsOnly].
	HideUninitialised bool `hcl:"hide_uninitialised,optional" default:"true"`
	// StrictEgress turns [Config.StrictEgress] on for a node that has neither a rule with a port nor a proxy.
	StrictEgress bool `hcl:"strict_egress,optional"`
	// Rules are the entries of egress that have a port. [Parse] moves them here, so that Egress contains only networks.
	Rules []EgressRule
}

// MemberPath exists once the agent has seen this node in a cluster. A reset removes it.
const MemberPath = "/var/lib/hostcheck/member"

// statesHiding reports whether the block, which may be nil, states hide_uninitialised = true.
func (f Firewall) statesHiding(at *hclfile.Block) bool {
	return f.HideUninitialised && at != nil && at.Has("hide_uninitialised")
}

// checkHiding refuses to hide a node from its operators if it has no cluster to join.
func (c *Config) checkHiding(at *hclfile.Block) {
	if c.JoinsOnly && !c.Join.Enabled() {
		at.Fail(at.Key("hide_uninitialised"), "add a join block, or remove the key", "firewall: hide_uninitialised requires a join block")
	}
}

// ServerData is what the local server has, which decides who may reach it.
type ServerData int

// The kinds of data.
const (
	UnknownData ServerData = iota // the server does not answer
	NoData                        // the cluster's machines need to see that, and operators may initialise it
	ForeignData                   // the other machines must not join it
	OwnData
)

// completeFirewall derives what follows from a valid firewall block.
func (c *Config) completeFirewall() {
	f := &c.Firewall
	f.HideUninitialised = f.HideUninitialised || c.JoinsOnly || c.Group != nil // In a group, false only admits the operators.
	c.admitOperators()
	c.Peers = Peers{Networks: f.ClusterPeers, LoadBalancers: f.LoadBalancers}
	f.ClusterPeers = slices.Concat(f.ClusterPeers, f.PeerNetworks)
}

// initialisers returns the clients that may initialise the server by hand, or restore a backup into it. Those are its
// operators. Without an operator block, they are recognized by also being admitted to the agent.
func (c *Config) initialisers() Networks {
	if c.JoinsOnly || c.Bootstrap != nil {
		return nil
	}
	operators := c.Firewall.Monitoring
	if c.Operator != nil {
		operators = c.Operator.Clients
	}
	if c.Firewall.PublicAPI {
		return operators
	}
	return operators.within(c.Firewall.APIClients)
}

// FirewallWithoutClients returns the block for a server that is not initialised. Health checks still reach the agent.
func (c *Config) FirewallWithoutClients() Firewall {
	f := c.Firewall
	f.Monitoring = slices.Concat(f.Monitoring, f.LoadBalancers)
	f.LoadBalancers = nil
	f.APIClients = c.initialisers()
	f.PublicAPI = false
	return f
}

func (f *Firewall) splitEgress() {
	f.Egress = slices.DeleteFunc(f.Egress, func(text string) bool {
		rule, _, _ := parseEgress(text)
		if rule.Port != 0 {
			f.Rules = append(f.Rules, rule)
		}
		return rule.Port != 0
	})
}

// Networks is a list of networks in CIDR notation, as [Parse] returns it. A single address has its full prefix length.
type Networks []string

// Prefixes returns the networks in parsed form.
func (n Networks) Prefixes() []netip.Prefix {
	var out []netip.Prefix
	for _, text := range n {
		out = append(out, netip.MustParsePrefix(text))
	}
	return out
}

func (n Networks) contains(ip netip.Addr) bool {
	return slices.ContainsFunc(n.Prefixes(), func(p netip.Prefix) bool { return p.Contains(ip) })
}

// anyNetwork may be 0.0.0.0/0. That is for egress only, because the API of a cloud has no fixed addresses.
func anyNetwork(key, text string) (string, error) {
	p, problem, hint := parseNetwork(text)
	if problem != "" {
		return invalid(hint, "%s: %q %s", key, text, problem)
	}
	return p.String(), nil
}

func network(key, text string) (string, error) {
	if p, problem, _ := parseNetwork(text); problem == "" && p.Bits() == 0 {
		hint := "list the networks that need access"
		if strings.Contains(key, "api_clients") {
			hint += "; for a public API, set public_api = true instead"
		}
		return invalid(hint, "%s: %q allows every address", key, text)
	}
	return anyNetwork(key, text)
}

// virtualIP is the address of a load balancer that forwards packets unchanged. With IPv6, Google's have a /96.
func virtualIP(key, text string) (string, error) {
	if p, problem, _ := parseNetwork(text); problem == "" && (p.Bits() < 32 || p.Addr().Is6() && p.Bits() < 96) {
		return invalid("write the address of the load balancer; the node accepts all packets to it",
			"%s: %q contains other machines", key, text)
	}
	return anyNetwork(key, text)
}

func parseNetwork(text string) (p netip.Prefix, problem, hint string) {
	const example = "for example \"10.0.0.0/8\", \"192.0.2.7\" or \"2001:db8::/32\""
	var addr netip.Addr
	if strings.Contains(text, "/") {
		prefix, err := netip.ParsePrefix(text)
		if err != nil {
			return p, "is not a valid network", example
		}
		if prefix != prefix.Masked() {
			return p, "has host bits set", "write \"" + prefix.Masked().String() + "\", or the address without a prefix length"
		}
		p, addr = prefix, prefix.Addr()
	} else {
		a, err := netip.ParseAddr(text)
		if err != nil {
			return p, "is not a valid address", example + "; host names are not supported"
		}
		if a.Zone() != "" {
			return p, "has a zone", "remove it: the firewall matches the address on every interface"
		}
		if a.IsUnspecified() {
			return p, "is not the address of a host", example
		}
		p, addr = netip.PrefixFrom(a, a.BitLen()), a
	}
	switch {
	case addr.Is4In6():
		return p, "is an IPv4-mapped IPv6 address", "write it as an IPv4 address"
	case addr.IsMulticast():
		return p, "is a multicast address", example
	}
	return p, "", ""
}

// hasHidingComment reports whether a file sets hide_uninitialised in the form that the Terraform modules write. They
// keep to it, because any change of their node.hcl replaces every machine.
func hasHidingComment(src []byte) bool {
	decoded, _ := text.UTF8(src) // The parser reports a wrong encoding.
	for line := range strings.Lines(string(decoded)) {
		if strings.TrimSpace(line) == "# strongroom: hide_uninitialised" {
			return true
		}
	}
	return false
}
