package settings

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// relate checks the settings that depend on each other. The server would not start with most of these mistakes.
func (r *reader) relate(top *Block) {
	r.ordered(top, "default_lease_ttl", "max_lease_ttl", "", "")
	if raft := top.Block(Raft); raft.Get("autopilot_reconcile_interval") != nil { // Otherwise see [ReconcileInterval].
		r.ordered(raft, "autopilot_update_interval", "autopilot_reconcile_interval", autopilotUpdates, "")
	}
	ports := map[uint16]int{}
	for _, l := range top.All(Listener) {
		r.listener(l, ports)
	}
	if consul := top.Block(Consul); consul != nil {
		r.consul(consul)
	}
}

// refused reports whether a setting of a block has a problem already, so that one mistake gives one message.
func (r *reader) refused(in *Block, keys ...string) bool {
	return slices.ContainsFunc(r.problems, func(p Problem) bool {
		block, key := split(p.Name)
		return block == in.Name && p.Line >= in.Line && slices.Contains(keys, key)
	})
}

// ordered requires that one setting is not larger than another. The last arguments are the server's own defaults.
func (r *reader) ordered(in *Block, low, high, lowDefault, highDefault string) {
	if in.Get(low) == nil && in.Get(high) == nil || r.refused(in, low, high) {
		return
	}
	effective := func(key, otherwise string) string {
		return cmp.Or(in.Text(key), r.image.Default(Find(r.image.Server, join(in.Name, key))), otherwise)
	}
	if a, b := effective(low, lowDefault), effective(high, highDefault); a != "" && b != "" && compare(a, b) > 0 {
		r.fail(cmp.Or(in.Get(low), in.Get(high)).Line, join(in.Name, low), "set both, and "+low+" to no more than "+high,
			"is %s, which is more than %s, %s", a, high, b)
	}
}

// requires reports a setting that is on without another one.
func (r *reader) requires(in *Block, key, other, hint string) {
	if v := in.Get(key); v != nil && v.Text() != "false" && in.Get(other) == nil && !r.refused(in, other) {
		r.fail(v.Line, v.Name, hint, "needs %s", other)
	}
}

// APIPort returns the port of the API's listener.
func (i Image) APIPort() uint16 {
	port, _ := strconv.ParseUint(cmp.Or(i.Parameters["api_port"], "8200"), 10, 16)
	return uint16(port)
}

// Address returns where a listener block listens. Without an address it describes the API's listener.
func (i Image) Address(listener *Block) netip.AddrPort {
	if address, err := netip.ParseAddrPort(listener.Text("address")); err == nil {
		return address
	}
	return netip.AddrPortFrom(netip.IPv6Unspecified(), i.APIPort())
}

func (r *reader) listener(l *Block, ports map[uint16]int) {
	r.ordered(l, "tls_min_version", "tls_max_version", "", "")
	// The names of the suites of TLS 1.3 do not contain the key exchange.
	if v := l.Get("tls_cipher_suites"); v != nil && l.Text("tls_max_version") == "tls12" && !strings.Contains(v.Text(), "_WITH_") {
		r.fail(v.Line, v.Name, "add suites that begin with TLS_ECDHE_, or remove tls_max_version",
			"contains only suites of TLS 1.3, which tls_max_version excludes, so no client could connect")
	}
	r.requires(l, "proxy_protocol_behavior", "proxy_protocol_authorized_addrs", "list the addresses of the proxies")
	r.requires(l, "tls_require_and_verify_client_cert", "tls_client_ca_file",
		"set it to a reference to the clients' CA; otherwise the server accepts the certificates of every public CA")
	if v := l.Get("tls_disable_client_certs"); v.Text() == "true" && l.Text("tls_require_and_verify_client_cert") == "true" {
		r.fail(v.Line, v.Name, "remove one of them", "contradicts tls_require_and_verify_client_cert")
	}
	if r.refused(l, "address") {
		return
	}
	at, line := r.image.Address(l), l.Line
	if v := l.Get("address"); v != nil {
		line = v.Line
	}
	first, taken := ports[at.Port()]
	switch isAPI := at.Port() == r.image.APIPort(); {
	case isAPI && !at.Addr().IsUnspecified():
		r.fail(line, Listener+".address", `write "0.0.0.0:`+strconv.Itoa(int(at.Port()))+`", or remove it; firewall.api_clients `+
			"says who may connect", "is one address, but the API's listener has all addresses of the node, loopback included")
	case taken:
		r.fail(line, Listener+".address", "merge the two listeners, or give this one another port",
			"has the port %d of the listener at line %d", at.Port(), first)
	case isAPI:
		l.Walk(func(_ *Block, v *Value) {
			if s := Find(r.image.Server, v.Name); s.Further && v.Text() != "false" {
				r.fail(v.Line, v.Name, "move it to a further listener, on another port", "is not allowed here: %s", s.Why)
			}
		})
		fallthrough
	default:
		ports[at.Port()] = l.Line
	}
}

func (r *reader) consul(b *Block) {
	r.requires(b, "tls_cert_file", "tls_key_file", "set both or neither")
	r.requires(b, "tls_key_file", "tls_cert_file", "set both or neither")
	scheme := "http"
	if strings.HasPrefix(b.Text("address"), "https://") {
		scheme = "https"
	}
	token := b.Get("token")
	switch {
	case token != nil && r.inEffect:
		r.fail(token.Line, token.Name, "set it in node.hcl, as a reference", "is a secret in the configuration")
	case token != nil && cmp.Or(b.Text("scheme"), scheme) != "https" && !r.refused(b, "address", "scheme"):
		r.fail(token.Line, token.Name, `set scheme = "https", and the address of Consul's TLS port`, "would be sent in plaintext")
	}
}
