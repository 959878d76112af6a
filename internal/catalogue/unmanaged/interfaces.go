package unmanaged

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
)

// reachable is an interface with an address of the host, and with the length of its network.
type reachable struct {
	name    string
	address netip.Prefix
}

// network contains the host's addresses and routes.
type network struct {
	outside []reachable // where other machines reach the host
	guests  []reachable // where its own containers and virtual machines do
	virtual []reachable // on interfaces where nothing arrives
	routes  []route
	links   map[string]netconf.Link
}

// guestInterface matches the interfaces that lead to the host's own containers and virtual machines.
var guestInterface = lazy.Regexp(
	`^((docker|podman|cni|cni-podman|virbr|lxcbr|lxdbr|incusbr)\d+|docker_gwbridge|br-[0-9a-f]{12}|(veth|cali|lxc)[0-9a-f]{7,})$`)

// network reads the interfaces of the host.
func (r *run) network() (*network, error) {
	n := &network{links: map[string]netconf.Link{}}
	addresses, err := n.readLinks(r.Host)
	if err != nil {
		return nil, err
	}
	for _, a := range addresses {
		switch {
		case a.name == "lo":
		case guestInterface().MatchString(a.name) && !n.leadsOutside(a.name):
			n.guests = append(n.guests, a)
		default:
			n.outside = append(n.outside, a)
		}
	}
	if len(n.outside) == 0 {
		return nil, errors.New("no interface has an address")
	}
	return n, nil
}

// readLinks reads the routes over netlink, and returns the addresses.
func (n *network) readLinks(h host.Host) ([]reachable, error) {
	links, err := h.Links()
	if err != nil {
		return nil, err
	}
	var out []reachable
	for _, l := range links {
		n.links[l.Name] = l
		for _, r := range l.Routes {
			n.routes = append(n.routes, route{l.Name, r.To})
		}
		for _, a := range l.Addresses {
			switch {
			case l.Master != "" && a.Addr().IsLinkLocalUnicast(): // The bridge or the bond receives the packets of its port.
			case l.Name == "lo" || l.Kind == "dummy":
				n.virtual = append(n.virtual, reachable{l.Name, a})
			default:
				out = append(out, reachable{l.Name, a})
			}
		}
	}
	// Nothing arrives on these interfaces. Their addresses, such as a load balancer's, are reached through an uplink.
	for _, v := range n.virtual {
		a := v.address
		for _, r := range n.routes {
			if r.to.Bits() == 0 && r.to.Contains(a.Addr()) && a.Addr().IsGlobalUnicast() {
				out = append(out, reachable{r.name, a})
			}
		}
	}
	return out, nil
}

// routesTo returns the narrowest routes that contain an address, which may be default routes.
func (n *network) routesTo(address netip.Addr) []route {
	var out []route
	for _, r := range n.routes {
		switch {
		case !r.to.Contains(address):
		case len(out) == 0 || r.to.Bits() > out[0].to.Bits():
			out = []route{r}
		case r.to.Bits() == out[0].to.Bits():
			out = append(out, r)
		}
	}
	return out
}

// guestLinks are the kinds of interfaces that can end on this machine.
var guestLinks = []string{"bridge", "dummy", "netkit", "tun", "veth"}

// leadsOutside reports whether an interface has a default route, or a port to other machines.
func (n *network) leadsOutside(name string) bool {
	for _, l := range n.links {
		attached := l.Name == name || l.Master == name
		if attached && !slices.Contains(guestLinks, l.Kind) {
			return true
		}
	}
	return slices.ContainsFunc(n.routes, func(r route) bool { return r.name == name && r.to.Bits() == 0 })
}

// isOwn reports whether an address is the host's.
func (n *network) isOwn(address netip.Addr) bool {
	return slices.ContainsFunc(slices.Concat(n.outside, n.guests), func(a reachable) bool { return a.address.Addr() == address })
}

type route struct {
	name string
	to   netip.Prefix
}

// parseAddresses6 reads /proc/net/if_inet6, whose fields are address, index, length, scope, flags and name.
func parseAddresses6(table string) []reachable {
	var out []reachable
	for line := range strings.Lines(table) {
		f := strings.Fields(line)
		if len(f) != 6 {
			continue
		}
		raw, _ := hex.DecodeString(f[0])
		address, _ := netip.AddrFromSlice(raw)
		length, _ := strconv.ParseUint(f[2], 16, 8)
		if prefix := netip.PrefixFrom(address, int(length)); prefix.IsValid() {
			out = append(out, reachable{f[5], prefix})
		}
	}
	return out
}

// localAddresses reads the host's own IPv4 addresses from /proc/net/fib_trie, where each is followed by its kind.
func localAddresses(trie string) []netip.Addr {
	var out []netip.Addr
	last := ""
	for line := range strings.Lines(trie) {
		line = strings.TrimSpace(line)
		if address, ok := strings.CutPrefix(line, "|-- "); ok {
			last = address
			continue
		}
		a, err := netip.ParseAddr(last)
		if line == "/32 host LOCAL" && err == nil && !a.IsLoopback() && !slices.Contains(out, a) {
			out = append(out, a)
		}
	}
	return out
}

// ownAddresses lists the addresses in the network namespace of a process, without those of IPv4 for loopback.
func ownAddresses(h host.Host, pid int) ([]netip.Addr, error) {
	trie, err := h.ReadFile(fmt.Sprintf("/proc/%d/net/fib_trie", pid))
	if err != nil {
		return nil, err
	}
	out := localAddresses(string(trie))
	six, err := h.ReadFile(fmt.Sprintf("/proc/%d/net/if_inet6", pid))
	if err != nil && !isAbsent(err) {
		return nil, err
	}
	for _, i := range parseAddresses6(string(six)) {
		out = append(out, i.address.Addr())
	}
	return out, nil
}
