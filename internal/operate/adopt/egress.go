package adopt

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// user starts the record of what a part of the configuration needs.
func (p *planner) user(name string) *needs {
	n := &needs{user: name}
	p.needs = append(p.needs, n)
	return n
}

// connects records that a node has to reach a URL or HOST:PORT.
func (p *planner) connects(user, address string) { p.user(user).reach("", address) }

func (p *planner) warn(subject string, c caveat) { p.find(c.level, subject, c.problem, c.remedy) }

func (p *planner) apiPort() string { return cmp.Or(p.Parameters["api_port"], "8200") }

// allNeeds returns the needs of the configuration and of the cluster's data.
func (p *planner) allNeeds() []*needs {
	for _, seal := range p.node.blocks("seal", "") {
		sealLogin(p.user(sealUser), seal)
	}
	if p.isEnterprise() {
		p.user("Vault Enterprise").ask("the services of automated snapshots, secrets sync, managed keys, step-up MFA and licence reporting")
	}
	if p.in.Cluster.isReplicated() {
		p.user("replication").ask("the other clusters, if their ports differ from this one's")
	}
	if p.in.Cluster == nil {
		p.user("auth methods, secrets engines and MFA methods").ask("the services that only --cluster shows")
		return p.needs
	}
	return slices.Concat(p.needs, p.in.Cluster.needs)
}

// egress writes a rule for each host that is known, and asks for the others.
func (p *planner) egress() {
	strict := p.isStrict()
	rules := usersOf{}
	unknown := usersOf{}
	if !strict {
		unknown.add("the networks of the services that it names", NodeFile)
	}
	for _, n := range p.allNeeds() {
		for _, c := range n.caveats {
			p.warn(n.user, c)
		}
		for _, service := range n.unknown {
			unknown.add(service, n.user)
		}
		for _, e := range n.endpoints {
			switch isRemote := p.checkEndpoint(n.user, e); {
			case !isRemote, strict && n.implied:
			case net.ParseIP(e.host).IsLinkLocalUnicast(): // on a node's link, this can be another machine
				unknown.add("the link-local address "+e.String(), n.user)
			case strict:
				rules.add(e.String(), n.user)
			case isIP(e.host): // a port would turn strict egress on
				rules.add(e.host, n.user)
			default:
				unknown.add("the network of "+e.host, n.user)
			}
		}
	}
	k := p.firewallBlock.list("egress")
	if !p.propose(k, rules) {
		unknown.add("domains or networks that cover the hosts", "the mounts")
	}
	p.askForEgress(k, unknown, strict)
}

func (p *planner) hasProxy() bool {
	return slices.ContainsFunc(p.node.blocks("proxy", ""), func(b *item) bool { return b.has("url") })
}

// isStrict decides as [node.Config.StrictEgress] will, and reports if that overrules the operator.
func (p *planner) isStrict() bool {
	if strict, _ := hclfile.ParseBool(p.firewallBlock.get("strict_egress")); strict {
		return true
	}
	hasPort := slices.ContainsFunc(p.firewallBlock.list("egress").values, func(rule string) bool {
		_, _, err := net.SplitHostPort(rule)
		return err == nil
	})
	if !hasPort && !p.hasProxy() {
		return false
	}
	p.find(Change, "firewall.strict_egress", "Egress is strict all the same, because node.hcl has a proxy or a rule with a port.",
		"To turn it off, list only networks in firewall.egress, and set no proxy.")
	return true
}

// propose adds rules to node.hcl, and reports whether they fit into it.
func (p *planner) propose(k *item, rules usersOf) bool {
	if len(rules) == 0 {
		return true
	}
	all := slices.Collect(maps.Keys(rules))
	if len(strings.Join(all, `", "`)) > node.MaxConfigSize/2 {
		p.find(Change, k.path(), "The cluster connects to more hosts than node.hcl can list: "+rules.String()+".",
			"Allow them by their domains or networks, such as *.db.example.net:5432.")
		return false
	}
	k.values = distinct(append(k.values, all...))
	p.find(Change, k.path(), "node.hcl allows these outbound connections: "+rules.String()+".",
		"Check the list, and let these services accept the nodes' addresses. A service that you configure later needs a rule too.")
	if p.hasProxy() {
		p.find(Change, "proxy", "The rules in firewall.egress let a node bypass the proxy for these hosts.",
			"Let the proxy admit the services that use HTTP, and remove their rules from node.hcl unless they are in proxy.no_proxy.")
	}
	return true
}

func (p *planner) askForEgress(k *item, unknown usersOf, strict bool) {
	switch {
	case len(unknown) == 0:
	case k.answered:
		p.find(Change, "outbound connections", "Only your answer for firewall.egress can allow "+unknown.String()+".",
			"Check that it does. A node logs each connection that it refuses (see imagebuild help blocked-connections).")
	case strict:
		k.ask("A node refuses outbound connections that have no rule. Add NAME:PORT, *.DOMAIN:PORT or NETWORK:PORT to allow "+
			unknown.String()+". The answer may be empty.", "db.example.net:5432")
	default:
		k.ask("Without strict egress, a node connects only to these networks. Add "+unknown.String()+".", "10.3.0.0/16")
	}
}

// sealUser identifies the seal among the users of endpoints.
const sealUser = "the seal"

// checkEndpoint reports a host that means something else on a node. It returns whether the host is another machine.
func (p *planner) checkEndpoint(user string, e endpoint) bool {
	switch {
	case isLocal(e.host) && e.port == p.apiPort() && user != sealUser:
		p.warn(user, ownAPI)
	case isLocal(e.host):
		p.warn(user, onTheMember)
	case p.isOldMember(e.host):
		p.find(Change, user, e.String()+" is on an old member, and ends with that machine.",
			"Use an address that outlives the old members before you stop them.")
	default:
		p.checkName(user, e.host)
	}
	return !isLocal(e.host)
}

func (p *planner) checkName(subject, host string) {
	if needsLocalResolver(host) {
		p.find(Change, subject, "The name "+host+" may resolve only through a member's /etc/hosts, search domains or local resolver. "+
			"A node asks only the DNS servers of its network.",
			"Use a full name that these servers know, or set nameservers in the network block (see imagebuild help network).")
	}
}

func (p *planner) isOldMember(host string) bool {
	addresses := []string{cmp.Or(p.oldClusterAddr, p.oldAPIAddr)}
	if c := p.in.Cluster; c != nil {
		for _, m := range c.members {
			addresses = append(addresses, m.ClusterAddress)
		}
	}
	return slices.ContainsFunc(addresses, func(address string) bool { return strings.EqualFold(hostOf(address), host) })
}

// usersOf lists who needs each rule or service.
type usersOf map[string][]string

func (u usersOf) add(what, user string) { u[what] = append(u[what], user) }

func (u usersOf) String() string {
	var parts []string
	for _, what := range slices.Sorted(maps.Keys(u)) {
		parts = append(parts, what+", for "+shortList(distinct(u[what])))
	}
	return strings.Join(parts, "; ")
}
