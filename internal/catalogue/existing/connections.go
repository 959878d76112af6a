package existing

import (
	"net"
	"net/netip"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/vault/config"
)

var peersVerified = check{
	id: "tls-outgoing",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			found := unverified(s.Config.Settings)
			r.hold(len(found) == 0, strings.Join(s.Paths, ", ")+" storage, seal", "TLS with verification, or connections on this host only", list(found, "no other connections"),
				"# use https addresses and sslmode=verify-full, remove tls_skip_verify, and name the CA with tls_ca_cert or tls_ca_file")
		})
	},
}

// unverified lists the settings of connections to other machines without TLS, or without verification of the peer. Their values can contain secrets.
func unverified(settings *config.Settings) []string {
	var out []string
	for name, values := range settings.All() {
		block, _, _ := strings.Cut(name, ".")
		if block != "storage" && block != "ha_storage" && block != "seal" && block != "service_registration" {
			continue
		}
		key := name[strings.LastIndexByte(name, '.')+1:]
		for _, v := range values {
			switch {
			case key == "tls_skip_verify" && isTrue(v.Text):
				out = append(out, name)
			case key == "connection_url" && !verifiedDatabase(v.Text):
				out = append(out, name+" without sslmode=verify-full")
			case strings.HasPrefix(v.Text, "http://") && !isLocal(strings.TrimPrefix(v.Text, "http://")):
				out = append(out, name+" with http://")
			case strings.HasSuffix(name, ".consul.address") && !strings.Contains(v.Text, "://") && !isLocal(v.Text) &&
				!strings.EqualFold(last(settings, strings.TrimSuffix(name, "address")+"scheme"), "https"):
				out = append(out, name+" without scheme = \"https\"")
			}
		}
	}
	return out
}

func last(settings *config.Settings, name string) string {
	values := settings.Values(name)
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1].Text
}

// verifiedDatabase reports whether a URL of PostgreSQL leads to this host, or demands a verified certificate.
func verifiedDatabase(text string) bool {
	u, err := url.Parse(text)
	if err != nil || !strings.HasPrefix(u.Scheme, "postgres") {
		return !strings.Contains(text, "sslmode=disable")
	}
	mode := u.Query().Get("sslmode")
	return mode == "verify-full" || mode == "verify-ca" || u.Hostname() == "" || isLocal(u.Host)
}

// isLocal reports whether an address, with or without a port and a path, is one of the host itself.
func isLocal(address string) bool {
	address, _, _ = strings.Cut(address, "/")
	if name, _, err := net.SplitHostPort(address); err == nil {
		address = name
	}
	ip, err := netip.ParseAddr(strings.Trim(address, "[]"))
	return address == "" || address == "localhost" || err == nil && ip.IsLoopback()
}
