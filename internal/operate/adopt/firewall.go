package adopt

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strings"
)

// selfContained are the secrets engines and auth methods that connect to nothing.
var selfContained = []string{
	"approle", "cert", "cubbyhole", "generic", "identity", "kv", "ns_cubbyhole", "ns_identity", "ns_system", "ns_token",
	"pki", "ssh", "system", "token", "totp", "transit", "userpass", "agent_registry",
}

// hostOf returns the host of a URL or of HOST:PORT. It also works where the host is a template.
func hostOf(address string) string {
	host, _ := splitAddress(address)
	return host
}

func splitAddress(address string) (host, port string) {
	if _, rest, isURL := strings.Cut(address, "://"); isURL {
		address = rest
	}
	after := strings.LastIndex(address, "}}") + 1
	if end := strings.IndexAny(address[after:], "/?#"); end >= 0 {
		address = address[:after+end]
	}
	address = address[strings.LastIndexByte(address, '@')+1:]
	if colon := strings.LastIndexByte(address, ':'); colon >= after && colon > strings.LastIndexByte(address, ']') {
		address, port = address[:colon], address[colon+1:]
	}
	return strings.Trim(address, "[]"), port
}

func httpsURL(host, port string) string {
	if strings.Contains(host, "{{") {
		return "https://" + host + ":" + port
	}
	return "https://" + net.JoinHostPort(host, port)
}

// isLocal reports whether a host is the machine itself.
func isLocal(host string) bool {
	ip, err := netip.ParseAddr(host)
	return strings.EqualFold(host, "localhost") || err == nil && ip.IsLoopback()
}

// allow adds the host of an address to a list of the firewall, and reports whether it is an IP address.
func (p *planner) allow(key, address string) bool {
	ip, err := netip.ParseAddr(hostOf(address))
	if err != nil || ip.IsUnspecified() {
		return false
	}
	if k := p.firewallBlock.list(key); !ip.IsLoopback() {
		k.values = distinct(append(k.values, ip.Unmap().WithZone("").String()))
	}
	return true
}

// connects records that a node has to reach an address, or for "" the API of a cloud.
func (p *planner) connects(user, address string) {
	if isLocal(hostOf(address)) {
		p.find(Blocker, user, "The address is that of the member itself, and a node runs no program besides the server.",
			"Use the address of a service on another machine.")
	} else if !p.allow("egress", address) {
		p.egress = append(p.egress, user)
	}
}

// firewall completes the firewall block. A cluster does not record who its clients are, nor where new nodes will be.
func (p *planner) firewall() {
	block := p.firewallBlock
	p.node.items = append(p.node.items, block)
	peers := "Add the networks of the old members and of the new nodes."
	if p.in.Cluster.isReplicated() {
		peers += " Add the clusters with which this one replicates, too."
	}
	block.list("cluster_peers").ask(peers, "10.1.2.0/24").needed = true
	if _, public := p.answers["firewall.public_api"]; !public {
		block.list("api_clients").ask("List the networks of the clients and of the load balancer. A node drops all other requests.", "10.0.0.0/8")
	}
	block.list("monitoring").ask("List the addresses that may reach the agent: Prometheus, and the machine that runs imagebuild rollout.", "10.9.0.5")
	if c := p.in.Cluster; c == nil || c.mounts == nil {
		p.egress = append(p.egress, "any auth method or secrets engine that connects to a service")
	} else {
		for path, m := range c.mounts {
			if !slices.Contains(selfContained, m.Type) {
				p.egress = append(p.egress, path+" ("+cmp.Or(m.Type, "unknown")+")")
			}
		}
	}
	if p.isEnterprise() {
		p.egress = append(p.egress, "the mounts in other namespaces")
	}
	if users := distinct(p.egress); len(users) > 0 {
		const shown = 12
		if len(users) > shown {
			users = append(users[:shown], "others")
		}
		block.list("egress").ask("A node connects only to these networks. Add those for "+list(users)+
			". The API of a cloud needs 0.0.0.0/0 unless it has a private endpoint.", "10.3.0.0/16")
	}
}
