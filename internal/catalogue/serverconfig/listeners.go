package serverconfig

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// Listener is a TCP listener in the server's configuration.
type Listener struct {
	*config.Block
	Address netip.AddrPort
	// Cluster is the address of its cluster port. Without cluster_address the server opens the next port.
	Cluster netip.AddrPort
}

// Listeners returns the TCP listeners that have an IP address and a port, as all listeners of a node do.
func Listeners(settings *config.Settings) []Listener {
	var out []Listener
	for _, b := range settings.Blocks {
		l := Listener{Block: b}
		if l.Address = ParseAddress(l.text("address")); b.Name() != "listener.tcp" || !l.Address.IsValid() {
			continue
		}
		l.Cluster = ClusterAddress(l.Address, l.text("cluster_address"))
		out = append(out, l)
	}
	return out
}

// SettingsDirectory contains the files that the configuration refers to, except those of the node's own TLS and of its seal.
func SettingsDirectory(p server.Product) string { return p.Run + "/settings" }

// The files in [SettingsDirectory] of the block client_listener in node.hcl. The agent may not read the key.
const (
	ClientsCertFile = "client-listener.pem"
	ClientsKeyFile  = "client-listener.secret"
)

// ClientListener returns the listener of the block client_listener in a node's configuration at a path. That is a further
// listener with exactly these two files. The first listener is the API's, which always has the node's certificate.
func ClientListener(path string, settings *config.Settings) (_ Listener, found bool) {
	at := slices.IndexFunc(server.Products, func(p server.Product) bool { return p.Config == path })
	if at < 0 {
		return Listener{}, false
	}
	directory := SettingsDirectory(server.Products[at]) + "/"
	for i, l := range Listeners(settings) {
		hasFiles := l.text("tls_cert_file") == directory+ClientsCertFile && l.text("tls_key_file") == directory+ClientsKeyFile
		if i > 0 && hasFiles {
			return l, true
		}
	}
	return Listener{}, false
}

// ParseAddress parses the address of a listener. The result is invalid unless the text has an IP address, or no host.
func ParseAddress(text string) netip.AddrPort {
	if strings.HasPrefix(text, ":") {
		text = "[::]" + text
	}
	at, _ := netip.ParseAddrPort(text)
	return netip.AddrPortFrom(at.Addr().Unmap(), at.Port())
}

// ClusterAddress returns where the server opens the cluster port of a listener. configured may be empty.
func ClusterAddress(listener netip.AddrPort, configured string) netip.AddrPort {
	if configured != "" {
		return ParseAddress(configured)
	}
	return netip.AddrPortFrom(listener.Addr(), listener.Port()+1)
}

// Local returns the listener's element of [Addresses].
func (l Listener) Local() string {
	if l.Address.Addr().IsUnspecified() {
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), l.Address.Port()).String()
	}
	return l.text("address")
}

// RequiresCertificate reports whether the listener refuses clients without a certificate.
func (l Listener) RequiresCertificate() bool {
	return config.Same("true", l.text("tls_require_and_verify_client_cert"))
}

// RequiresForwarding reports whether the listener refuses requests without X-Forwarded-For. Vault's manual
// calls that the default, but its code does not.
func (l Listener) RequiresForwarding() bool {
	return l.text("x_forwarded_for_authorized_addrs") != "" &&
		config.Same("true", l.text("x_forwarded_for_reject_not_present"))
}

func (l Listener) text(name string) string { return strings.Join(l.Texts(name), ",") }
