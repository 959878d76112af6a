package node

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
)

// Access says how hostcheck reaches servers whose API turns clients away, for example those without a certificate.
//
// Such a node has two more listeners without these restrictions. The members' listener is for the join, and the
// firewall admits only cluster_peers to it. The local listener is for hostcheck, and only on loopback.
type Access struct {
	// MemberPort is the port of the members' listener on every node that has one. It is 0 on an older image.
	MemberPort int `json:"member_port,omitempty"`
	// Restricted says that this node has the two listeners.
	Restricted bool `json:"restricted,omitempty"`
	// ByClientCA says that the members' certificates for the join are from the API's client CA, and not the cluster's.
	ByClientCA bool `json:"by_client_ca,omitempty"`
}

// Local returns the address of the local listener.
func (a Access) Local() netip.AddrPort { return a.loopback(1) }

// loopback returns the address 127.0.0.host with the port of the local listener.
func (a Access) loopback(host int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, byte(host)}), uint16(a.MemberPort+1))
}

// restricts reports whether the API's listener would turn hostcheck or a joining server away. The server's request to
// the leader can present a certificate, but cannot send a header. No PROXY behaviour requires one, though.
func (c *Config) restricts(api Listener) bool {
	logsInByCertificate := c.Auth != nil || c.Bootstrap != nil || c.TLS.ClusterIssuer() != nil
	return api.turnsClientsAway() || api.IgnoresClientCerts && logsInByCertificate
}

func (l Listener) turnsClientsAway() bool {
	return l.RequiresClientCert || l.RequiresForwardedFor || l.ProxyBehavior == denyUnauthorized
}

const denyUnauthorized = "deny_unauthorized"

// OpenListener is a listener as the server gets it.
type OpenListener struct {
	Listener
	// Cluster is its cluster port. The server opens one for every listener, by default at the next port. Only the
	// first is used, so the others get loopback addresses, where they can collide with nothing.
	Cluster netip.AddrPort
}

// OpenListeners returns [Config.Listeners], followed by those of [Access]. caFile is the path of the
// cluster's CA certificates.
func (c *Config) OpenListeners(apiPort, clusterPort int, caFile string) []OpenListener {
	listeners := c.Listeners(apiPort)
	if api := listeners[0]; c.Access.Restricted {
		members := api.unrestricted(netip.AddrPortFrom(netip.IPv6Unspecified(), uint16(c.Access.MemberPort)))
		if api.RequiresClientCert { // cluster_peers may be a whole subnet
			members.Settings.Values = append(members.Settings.Values, api.Settings.Get("tls_require_and_verify_client_cert"))
			if c.Access.ByClientCA {
				members.Settings.Values = append(members.Settings.Values, api.Settings.Get("tls_client_ca_file"))
			} else {
				members.Settings.Set("tls_client_ca_file", caFile)
			}
		}
		listeners = append(listeners, members, api.unrestricted(c.Access.Local()))
	}
	var out []OpenListener
	for i, l := range listeners {
		out = append(out, OpenListener{l.admittingProbes(), c.Access.loopback(1 + i)})
	}
	out[0].Cluster = netip.AddrPortFrom(netip.IPv6Unspecified(), uint16(clusterPort))
	return out
}

// unrestricted returns a listener with the settings of l, except those that concern who may connect.
func (l Listener) unrestricted(at netip.AddrPort) Listener {
	return Listener{Address: at, Settings: without(l.Settings,
		"tls_require_and_verify_client_cert", "tls_client_ca_file", "tls_disable_client_certs", "proxy_protocol_", "x_forwarded_for_")}
}

// admittingProbes lets the TLS checks of hostcheck connect to a listener that admits only proxies.
func (l Listener) admittingProbes() Listener {
	if from := l.probedFrom(); l.ProxyBehavior == denyUnauthorized && !l.Proxies.contains(from) {
		const key = "proxy_protocol_authorized_addrs"
		proxies := *l.Settings.Get(key)
		proxies.Texts = append(slices.Clone(proxies.Texts), from.String())
		l.Settings = without(l.Settings, key)
		l.Settings.Values = append(l.Settings.Values, &proxies)
	}
	return l
}

// probedFrom returns the source of the node's own connections to the listener.
func (l Listener) probedFrom() netip.Addr {
	if ip := l.Address.Addr(); !ip.IsUnspecified() && !(ip.Is4() && ip.IsLoopback()) {
		return ip
	}
	return netip.AddrFrom4([4]byte{127, 0, 0, 1})
}

// without returns a copy of a block without the settings whose keys start with one of the prefixes.
func without(b *settings.Block, prefixes ...string) *settings.Block {
	out := *cmp.Or(b, &settings.Block{})
	out.Values = slices.DeleteFunc(slices.Clone(out.Values), func(v *settings.Value) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(v.Key, prefix) })
	})
	return &out
}
