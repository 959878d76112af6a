package node

import (
	"net/netip"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
)

// UploadTimeoutParameter is the parameter of a baseline that bounds the upload of a snapshot.
const UploadTimeoutParameter = "upload_timeout"

// ListenerLimits returns the settings of a node's listener that limit requests. A rehearsal gives its server the same ones.
//
// They raise the one limit that ends a restore. The server exempts snapshots from max_request_size, it goes on reading one after
// max_request_duration, it has no write timeout, and its idle timeout applies only between requests.
func ListenerLimits(uploadTimeout string) map[string]string {
	if uploadTimeout == "" {
		return nil // A stored baseline without the parameter forbids the setting, and its host must still boot.
	}
	return map[string]string{"http_read_timeout": uploadTimeout}
}

// Listener is a TCP listener of the server. All of them use TLS.
type Listener struct {
	Address netip.AddrPort // that of the API's listener is [::] with the image's api_port
	// Settings are what the server block says about the listener, with their lines; nil: nothing.
	Settings *settings.Block

	// ForClients means that it has the certificate of the [ClientListener], and not the node's.
	ForClients bool

	RequiresClientCert bool
	IgnoresClientCerts bool      // tls_disable_client_certs
	ClientCA           Reference // empty: none
	// ProxyBehavior is "allow_authorized" or "deny_unauthorized" if the listener reads the PROXY protocol from Proxies.
	ProxyBehavior string
	Proxies       Networks
	// Forwarders are the proxies whose X-Forwarded-For the listener believes.
	Forwarders Networks
	// RequiresForwardedFor means that the listener refuses a request without that header.
	RequiresForwardedFor bool
}

// Listeners returns those of the server block, and that of [ClientListener] unless the server block has its port.
func (c *Config) Listeners(apiPort int) []Listener {
	all := c.Server.Listeners(apiPort)
	if c.ClientListener == nil {
		return all
	}
	port := uint16(c.ClientListener.Port)
	for i := 1; i < len(all); i++ {
		if all[i].Address.Port() == port {
			all[i].ForClients = true
			return all
		}
	}
	return append(all, Listener{Address: netip.AddrPortFrom(netip.IPv6Unspecified(), port), ForClients: true})
}

// Listeners returns the listeners of the block: first the API's, which always exists, and then the further ones.
func (s *Server) Listeners(apiPort int) []Listener {
	all := []Listener{{Address: netip.AddrPortFrom(netip.IPv6Unspecified(), uint16(apiPort))}}
	for _, b := range s.Top().All(settings.Listener) {
		l := Listener{
			Settings:           b,
			RequiresClientCert: b.Text("tls_require_and_verify_client_cert") == "true",
			IgnoresClientCerts: b.Text("tls_disable_client_certs") == "true",
			ClientCA:           Reference(b.Text("tls_client_ca_file")),
			ProxyBehavior:      b.Text("proxy_protocol_behavior"),
			Proxies:            networksOf(b.Get("proxy_protocol_authorized_addrs")),
			Forwarders:         networksOf(b.Get("x_forwarded_for_authorized_addrs")),
		}
		l.RequiresForwardedFor = len(l.Forwarders) > 0 && b.Text("x_forwarded_for_reject_not_present") == "true"
		l.Address, _ = netip.ParseAddrPort(b.Text("address"))
		if !l.Address.IsValid() || int(l.Address.Port()) == apiPort {
			l.Address = all[0].Address
			all[0] = l
			continue
		}
		all = append(all, l)
	}
	return all
}

func networksOf(v *settings.Value) Networks {
	if v == nil {
		return nil
	}
	var out Networks
	for _, text := range v.Texts {
		canonical, _ := anyNetwork(v.Name, text)
		out = append(out, canonical)
	}
	return out
}
