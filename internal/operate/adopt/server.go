package adopt

import (
	"cmp"
	"net"
	"net/netip"
	"net/textproto"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
)

// serverSettings puts what no other step has taken into the server block, as far as the table of settings allows.
func (p *planner) serverSettings() {
	server := p.node.block("server", "")
	p.passOn(p.old.top, server)
	main := p.old.first("listener")
	certificate := main.get("tls_cert_file")
	slices.SortStableFunc(p.old.blocks, func(a, b *stanza) int { return cmp.Compare(a.name(""), b.name("")) })
	for _, s := range p.old.blocks {
		switch {
		case s.kind == "listener":
			p.listener(s, s == main, certificate)
		case s.name("") == settings.Consul:
			p.consul(s)
		case len(s.values) == 0 && s.kind != "service_registration":
			continue
		case !settings.IsTopLevel(s.kind) || s.kind == "service_registration":
			p.judge(s.name(""), []string{"block"}) // one finding for the whole block
			continue
		}
		p.passOn(s, server.add(s.kind, s.label).from(s.name("")))
	}
}

// listener takes what differs between the old members, and what the node sets by itself.
func (p *planner) listener(s *stanza, isMain bool, mainCertificate string) {
	host, port := splitAddress(listenerAddress(s))
	p.reportBinding(s)
	if certificate := s.take("tls_cert_file"); certificate != mainCertificate {
		p.find(Change, s.name("tls_cert_file"), "The listener at port "+port+" has a certificate of its own. All listeners of a node share one.",
			"Include the names of both certificates in the node's.")
	}
	for _, own := range []string{"address", "cluster_address", "tls_key_file"} {
		s.take(own)
	}
	if !isMain {
		all := "0.0.0.0"
		if net.ParseIP(host).To4() == nil { // with 0.0.0.0, the server does not accept IPv6
			all = "::"
		}
		s.values["address"] = []string{net.JoinHostPort(all, port)}
	}
	const clientCA = "tls_client_ca_file"
	if isTrue(s.get("tls_require_and_verify_client_cert")) {
		s.values[clientCA] = []string{"reference"}
	} else if s.take(clientCA) != "" {
		p.find(Change, s.name(clientCA), "The server ignores this file unless it requires client certificates, so node.hcl leaves it out.",
			"Nothing is needed.")
	}
	for _, key := range []string{"proxy_protocol_authorized_addrs", "x_forwarded_for_authorized_addrs"} {
		if v := p.table.Evaluate(s.name(key), s.values[key]); v.Problem == nil {
			for _, proxy := range v.Values {
				if network, err := netip.ParsePrefix(proxy); err == nil && !network.Addr().IsLoopback() {
					p.firewallBlock.list("api_clients", proxy)
				} else {
					p.allow("api_clients", httpsURL(proxy, port))
				}
			}
		}
	}
}

// consul adjusts the registration to a machine that has no Consul agent.
func (p *planner) consul(s *stanza) {
	address := cmp.Or(s.get("address"), localAgent)
	if isLocal(hostOf(address)) || strings.HasPrefix(address, "unix:") {
		s.values["address"] = []string{localAgent}
	}
	if _, err := netip.ParseAddr(s.get("service_address")); err == nil {
		s.take("service_address")
		p.find(Change, s.name("service_address"), "This is the address of an old member, so nodes register the host of api_addr instead.",
			"If all nodes should register the same address, set it in the server block.")
	}
}

// serverCredentials are the credentials for the settings that take a reference.
var serverCredentials = map[string]string{
	"tls_client_ca_file": "clients.ca", "token": "consul.token", "tls_ca_file": "consul.ca",
	"tls_cert_file": "consul.client.crt", "tls_key_file": "consul.client.key",
}

// localAgent stands for the address of a Consul agent on an old member.
const localAgent = "localhost:8500"

// passOn copies the settings of a stanza that a node accepts.
func (p *planner) passOn(s *stanza, to *item) {
	for _, key := range s.keys() {
		name, values := s.name(key), slices.DeleteFunc(slices.Clone(s.values[key]), func(v string) bool { return v == "[]" })
		if t := settings.Find(p.Server, name).Type; !t.List && !t.Commas {
			values = []string{s.get(key)}
		}
		v := p.judge(name, values)
		if v.Problem != nil || v.Harmless {
			continue
		}
		block, path := to, strings.Split(key, ".")
		for _, inner := range path[:len(path)-1] {
			block = block.block(inner, "")
		}
		if key = path[len(path)-1]; strings.HasPrefix(name, settings.Headers) {
			key = textproto.CanonicalMIMEHeaderKey(key)
		}
		switch k := block.key(key).from(name); {
		case v.Setting.Type.Reference:
			p.askReference(k, "this file or secret", "strongroom."+serverCredentials[key])
		case name == settings.Consul+".address" && v.Values[0] == localAgent:
			k.ask("A node runs no Consul agent. Name an agent on another machine.", "https://consul.example.net:8501")
		case v.Setting.Type.List:
			block.list(key, v.Values...)
		default:
			block.set(key, strings.Join(v.Values, ","))
		}
	}
}

// moveBounds classifies a setting, after it has moved the bounds of the image that are in the way.
func (p *planner) moveBounds(name string, values []string) settings.Verdict {
	v := p.table.Evaluate(name, values)
	for range values { // each element of a list can be out of bounds
		if v.Problem == nil || v.Problem.Parameter == "" || v.Setting.Class == settings.Unknown {
			break
		}
		parameter, needs := v.Problem.Parameter, v.Problem.Needs
		p.Parameters[parameter], p.table.Parameters[parameter] = needs, needs
		if v.Setting.Topic != settings.Leases { // leases has a finding of its own
			p.find(Change, name, sentence(v.Problem.Text)+" The template therefore sets "+parameter+" to "+needs+".",
				"If you do not need the setting, remove it from node.hcl and the parameter from the template.")
		}
		v = p.table.Evaluate(name, values)
	}
	return v
}

// judge classifies a setting, and reports one that is refused.
func (p *planner) judge(name string, values []string) settings.Verdict {
	v := p.moveBounds(name, values)
	if v.Problem == nil {
		return v
	}
	const left = " node.hcl leaves it out."
	switch problem, hint := sentence(v.Problem.Text), sentence(v.Problem.Hint); {
	case v.Setting.Class == settings.Unknown:
		p.find(Blocker, name, problem+left, "If the server ignores it too, remove it from the old members. "+
			"If you need it, add it to the server block: "+hint)
	case v.Setting.Class == settings.Ours && !strings.HasPrefix(name, "kms_library"): // managed keys would stop working
		p.find(Change, name, problem+left, hint)
	default:
		p.find(Blocker, name, problem+left, "Change it on the old members first, to see who depends on it: "+hint)
	}
	return v
}
