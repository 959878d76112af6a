package scalinggroup

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
)

// routeDoubts returns the reasons why this computer's routes may not lead to subnets of a cloud.
func routeDoubts(subnets []netip.Prefix) []string {
	links, err := netconf.ReadLinks()
	if err != nil {
		return []string{"not checked: the route to the nodes: " + hints.Render(err)}
	}
	var doubts, unrouted []string
	for _, subnet := range subnets {
		r := routeTo(subnet.Addr().Next(), links)
		switch {
		case r.isDefault():
			unrouted = append(unrouted, subnet.String())
		case r.endsLocally(subnet):
			doubts = append(doubts, fmt.Sprintf("the nodes' subnet %s overlaps the network %s of this computer's interface %s, "+
				"so packets for the nodes stay in that network", subnet, r.To, r.link.Name))
		}
	}
	if len(unrouted) > 0 {
		doubts = append(doubts, "only the default route leads to the nodes in "+strings.Join(unrouted, ", ")+
			"; unless your router is connected to that network, the machines will run at your cost, and up will not reach them")
	}
	return doubts
}

type route struct {
	netconf.LinkRoute
	link netconf.Link
}

// routeTo returns the most specific route of all tables, because some VPNs have a table of their own.
func routeTo(address netip.Addr, links []netconf.Link) route {
	var best route
	for _, link := range links {
		for _, r := range link.Routes {
			if r.To.Contains(address) && r.To.Bits() > best.To.Bits() {
				best = route{r, link}
			}
		}
	}
	return best
}

// isDefault includes the two halves with which a tunnel overrides the default route.
func (r route) isDefault() bool { return r.To.Bits() <= 1 }

// endsLocally reports whether the route is that of a LAN or of a bridge for containers. A computer in the subnet itself has
// such a route too, with the subnet's own prefix.
func (r route) endsLocally(subnet netip.Prefix) bool {
	const bridge = "bridge"
	isEthernet := slices.Contains([]string{"", bridge, "veth", netconf.KindBond, netconf.KindVLAN}, r.link.Kind)
	isOwnNetwork := slices.ContainsFunc(r.link.Addresses, func(own netip.Prefix) bool { return own.Masked() == r.To })
	mayBeInSubnet := r.To == subnet && r.link.Kind != bridge
	return isEthernet && isOwnNetwork && !mayBeInSubnet
}
