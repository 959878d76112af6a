package node

import (
	"net"
	"net/netip"
	"net/url"
	"slices"

	"github.com/strongroom/strongroom/internal/base/proxy"
)

// ResolverParameter is the parameter of the bake that came with outbound rules and the proxy block.
const ResolverParameter = "resolver_port"

// StrictEgress reports whether the node allows what node.hcl implies, and restricts DNS, NTP and the metadata service.
// A stored node.hcl from before these settings leaves it off.
func (c *Config) StrictEgress() bool {
	return c.Firewall.StrictEgress || len(c.Firewall.Rules) > 0 || c.Proxy != nil
}

// EgressRules returns the rules with a port: those of firewall.egress, and those that the other blocks imply. zone is
// as for [Config.Destinations].
func (c *Config) EgressRules(zone string) []EgressRule {
	if !c.StrictEgress() {
		return nil
	}
	rules := slices.Clone(c.Firewall.Rules)
	for _, d := range c.Destinations(zone) {
		rule, problem, _ := parseEgress(net.JoinHostPort(d.Host, d.Port))
		if problem == "" && !d.Proxied && !c.isMember(d) && !slices.Contains(rules, rule) {
			rules = append(rules, rule)
		}
	}
	return rules
}

// isMember reports whether a destination is another member, which only firewall.cluster_peers can allow.
func (c *Config) isMember(d Destination) bool {
	return d.Key == "join" && (d.Protocol == OverSRV ||
		slices.ContainsFunc(c.Join.Leaders, func(l Leader) bool { return to(l.Address).Host == d.Host }))
}

// ProxySettings returns the proxy without its credentials. metadata lists the image's metadata services.
//
// Members are exceptions by their networks. The name of a member that is discovered later matches no network, so the
// agent gives the server the member's address instead.
func (c *Config) ProxySettings(metadata []netip.Prefix) proxy.Settings {
	direct := []string{"localhost", "127.0.0.0/8", "::1/128", "169.254.0.0/16", "fe80::/10"}
	for _, p := range metadata {
		direct = append(direct, p.String())
	}
	direct = append(direct, c.Firewall.ClusterPeers...)
	for _, l := range c.Join.Leaders {
		direct = append(direct, to(l.Address).Host)
	}
	return proxy.Settings{URL: c.Proxy.URL, Direct: append(direct, c.Proxy.NoProxy...)}
}

// proxied reports whether the node reaches a destination of a block through the proxy, which carries only HTTP.
func (c *Config) proxied(block any, d Destination) bool {
	if c.Proxy == nil || d.Protocol == OverUDP || c.isMember(d) {
		return false
	}
	address := net.JoinHostPort(d.Host, d.Port)
	switch b := block.(type) {
	case Proxy, Logs, AuditDevice:
		return false
	case Seal:
		if b.Type == "kmip" {
			return false
		}
	case Server:
		if address == b.Top().Block("telemetry").Text("statsite_address") {
			return false
		}
	}
	return c.ProxySettings(nil).For(&url.URL{Scheme: "https", Host: address}) != nil
}

func (p Proxy) destinations(string) []Destination { return []Destination{to(p.URL)} }
