package node

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// maxListeners is far more than a node needs, and fewer than there are addresses for their cluster ports.
const maxListeners = 16

// checkAccess sets c.Access, and refuses listeners with which the server could not start, or the node not work.
func (c *Config) checkAccess(file *hclfile.Block, image Image) {
	bounds := cmp.Or(image.Bounds, &settings.Image{})
	port := func(parameter string, usual int) int {
		n, _ := strconv.Atoi(bounds.Parameters[parameter])
		return cmp.Or(n, usual)
	}
	api := port("api_port", 8200)
	if join := file.Block("join"); api == 443 && c.Join.Enabled() && !join.Has("port") {
		c.Join.Port = api
	}
	c.Access.MemberPort = port("member_port", 0)
	if !hasValidListeners(file) {
		return
	}
	listeners := c.Listeners(api)
	fail := func(l Listener, hint, format string, args ...any) {
		if l.Settings == nil {
			file.Fail(file.Block("client_listener").Key("port"), hint, "client_listener "+format, args...)
			return
		}
		file.Fail(file.Line(l.Settings.Line), hint, "server: listener %s "+format, append([]any{l.Address}, args...)...)
	}
	taken := map[int]string{
		api: "api_port", port("cluster_port", 8201): "cluster_port", port("agent_port", 9810): "agent_port",
	}
	if c.Operator != nil {
		taken[port("operator_port", 0)] = "operator_port"
	}
	if c.Access.Restricted = c.restricts(listeners[0]); c.Access.Restricted || len(listeners) > 1 {
		c.Access.MemberPort = port("member_port", 8220)
		for _, own := range []int{c.Access.MemberPort, c.Access.MemberPort + 1} {
			if other, ok := taken[own]; ok {
				fail(listeners[len(listeners)-1], "bake the image with another member_port; the next port must be free too",
					"needs port %d for hostcheck, which is the image's %s", own, other)
			}
			taken[own] = "member_port"
		}
	}
	for i, l := range listeners[1:] {
		switch n, from := int(l.Address.Port()), l.probedFrom(); {
		case i+1 == maxListeners:
			fail(l, "merge listeners that have the same settings", "exceeds the limit of %d listeners", maxListeners)
		case taken[n] != "":
			fail(l, "choose another port, or bake the image with another "+taken[n], "has a port that %s needs", taken[n])
		case n < 1024 && (n != 443 || bounds.Parameters != nil):
			fail(l, "for port 443, bake the image with api_port = 443; otherwise choose a port above 1023",
				"has a privileged port, which the server may not open")
		case l.Settings == nil && listeners[0].turnsClientsAway():
			fail(l, "add a listener with the address 0.0.0.0:"+strconv.Itoa(n)+" to the server block, with or without those settings",
				"would admit the clients that the API's listener turns away")
		case l.ProxyBehavior == denyUnauthorized && !from.IsLoopback() && !l.Proxies.contains(from):
			fail(l, "listen on 0.0.0.0, or add "+from.String()+" to proxy_protocol_authorized_addrs",
				"would turn away the TLS checks of hostcheck")
		}
	}
	asksPeople := func(l Listener) bool { return !l.IgnoresClientCerts && !l.Address.Addr().IsLoopback() }
	if c.Bootstrap != nil && !slices.ContainsFunc(listeners, asksPeople) {
		fail(listeners[0], "remove the setting, or add a listener without it for them",
			"has tls_disable_client_certs, but after the bootstrap the administrators can log in only with a certificate")
	}
}

// hasValidListeners reports whether a block describes listeners, and none of those blocks has an error.
func hasValidListeners(file *hclfile.Block) bool {
	blocks := slices.Concat(file.Blocks("server"), file.Blocks("client_listener"))
	isInvalid := func(b *hclfile.Block) bool { return !b.Valid() }
	return len(blocks) > 0 && !slices.ContainsFunc(blocks, isInvalid)
}

// checkReach checks the destinations in the server block.
func (s *Server) checkReach(file *hclfile.Block, egress *allowed) {
	if !file.Block("server").Valid() {
		return
	}
	for _, key := range []string{"statsd_address", "statsite_address", "dogstatsd_addr"} {
		if v := s.Top().Block("telemetry").Get(key); v != nil {
			egress.hostAndPort(file.Line(v.Line), v.Text())
		}
	}
	consul := s.Top().Block(settings.Consul)
	if consul == nil {
		return
	}
	at, address := file.Line(consul.Line), cmp.Or(consul.Text("address"), "127.0.0.1:8500")
	if _, rest, isURL := strings.Cut(address, "://"); isURL {
		address = strings.TrimSuffix(rest, "/")
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	}
	ip, _ := netip.ParseAddr(host)
	switch local := ip.IsLoopback() || host == "localhost"; {
	case local && (port == "8500" || port == "8501"):
		file.Fail(at, "set address to a Consul agent on another machine, and add it to firewall.egress",
			"server: service_registration uses the local agent of Consul, which a node does not have")
	case !local:
		egress.neededBy(at, "service_registration", "the address of Consul")
		egress.host(at, host)
	}
}
