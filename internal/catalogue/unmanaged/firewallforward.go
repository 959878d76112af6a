package unmanaged

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
)

// The packets of a container with a network of its own pass the hook forward, and neither input nor output.

// guest is an address of a container or a virtual machine, with the host's interface that leads to it.
type guest struct {
	link    string
	address netip.Addr
}

// guestAt reports whether other machines reach an address only through the host's routing.
func (n *network) guestAt(address netip.Addr) (guest, bool) {
	routes := n.routesTo(address)
	if len(routes) == 0 || n.isOwn(address) || n.leadsOutside(routes[0].name) {
		return guest{}, false
	}
	name := routes[0].name
	g := guest{name, address}
	return g, len(n.sidesOf(g)) > 0 || guestInterface().MatchString(name)
}

// sidesOf lists the interfaces between which and a guest the host can route.
func (n *network) sidesOf(g guest) []reachable {
	return slices.DeleteFunc(slices.Clone(n.outside), func(at reachable) bool {
		return at.name == g.link || !routable(at.address.Addr(), g.address)
	})
}

// mayForward reports whether the host may route what arrives on an interface for an address.
func (r *run) mayForward(link string, to netip.Addr) bool {
	if to.Is4() {
		return r.value("/proc/sys/net/ipv4/conf/"+link+"/forwarding") != "0"
	}
	return r.value("/proc/sys/net/ipv6/conf/all/forwarding") != "0" || r.value("/proc/sys/net/ipv6/conf/"+link+"/force_forwarding") == "1"
}

// containedServers returns the addresses of the servers that have a network of their own. It reports those as unknown
// whose packets the host's rules do not decide.
func (f *firewall) containedServers() []guest {
	var out []guest
	for _, s := range f.servers {
		if s.foreignNetwork(f.Host) == 0 {
			continue
		}
		guests, err := f.guestsOf(s)
		if err != nil {
			f.unknown(s.String(), unusedDenied, err)
		}
		out = append(out, guests...)
	}
	return out
}

func (f *firewall) guestsOf(s *Server) ([]guest, error) {
	if s.inPod() {
		return nil, errors.New("the network policies of Kubernetes decide about a pod, and hostcheck cannot read them: kubectl get networkpolicy")
	}
	addresses, err := ownAddresses(f.Host, s.PID)
	if err != nil {
		return nil, err
	}
	var out []guest
	for _, address := range addresses {
		switch g, routed := f.guestAt(address); {
		case !address.IsGlobalUnicast():
		case routed:
			out = append(out, g)
		case f.runningProgram("pasta", "pasta.avx2", "slirp4netns") != "": // They use sockets of the host.
		default:
			err = fmt.Errorf("the host does not route its address %s, so its packets may bypass the host's rules, as with macvlan", address)
		}
	}
	return out, err
}

// intoGuests examines what a neighbour reaches by using the host as its router.
func (f *firewall) intoGuests() {
	guests := f.containedServers()
	for _, bridge := range f.guests {
		link, known := f.links[bridge.name]
		empty := known && !link.Carrier
		covered := slices.ContainsFunc(guests, func(g guest) bool { return bridge.address.Contains(g.address) })
		if !empty && !covered {
			guests = append(guests, guest{bridge.name, bridge.address.Addr().Next()})
		}
	}
	var found verdicts
	rules := []string{"ct status dnat accept # published ports"}
	rules = append(rules, portRule("tcp dport", f.serverPorts(), "accept")...)
	for _, g := range guests {
		for _, at := range f.sidesOf(g) {
			if f.mayForward(at.name, g.address) {
				f.tryInbound(&found, at, nft.Packet{Hook: "forward", Interface: at.name, Exit: g.link, Destination: g.address})
				rules = appendNew(rules, fmt.Sprintf("iifname != %q oifname %[1]q drop", g.link))
			}
		}
	}
	if len(found.accepted) > 0 && f.runningProgram(kubernetesPrograms...) != "" {
		f.unknown(hookSource("forward"), unusedDenied, fmt.Errorf("accepted by %s; the network policies of Kubernetes may deny it", found.accepted))
		return
	}
	f.reportVerdicts("forward", found, func() []string {
		return f.forwardFix("inward", "Add to this table what other machines need of them", rules)
	})
}

// outOfContainers examines where a server with a network of its own can connect to.
func (f *firewall) outOfContainers() {
	var found verdicts
	rules := slices.Concat(
		portRule("udp dport", []uint16{53}, "accept"),
		portRule("tcp dport", sortedPorts(append(f.serverPorts(), 53, 443)), "accept"))
	for _, g := range f.containedServers() {
		if !f.mayForward(g.link, g.address) {
			continue
		}
		for _, at := range f.sidesOf(g) {
			f.tryOutbound(&found, at, nft.Packet{Hook: "forward", Interface: g.link, Exit: at.name, Source: g.address})
		}
		rules = appendNew(rules, fmt.Sprintf("iifname %q oifname != %[1]q drop", g.link))
	}
	f.reportVerdicts("forward", found, func() []string {
		return f.forwardFix("outward", "Add to this table what the server and the other containers connect to", rules)
	})
}
