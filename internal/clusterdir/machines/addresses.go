package machines

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// isHostIn reports whether a machine in a network can have an address.
func isHostIn(network netip.Prefix, address netip.Addr) bool {
	isInner := network.Contains(address.Prev()) && network.Contains(address.Next())
	return isInner && address.IsGlobalUnicast()
}

func givenAddresses(s clusterdir.Settings) []netip.Prefix {
	var all []netip.Prefix
	for _, value := range s.Answers[AddressFlag] {
		if prefix, err := netip.ParsePrefix(value); err == nil { // The question reports the others.
			all = append(all, prefix)
		}
	}
	return all
}

// addresses returns one address for each node.
func addresses(s clusterdir.Settings) ([]netip.Prefix, error) {
	all := givenAddresses(s)
	if len(all) == 0 || len(all) > s.Nodes {
		return nil, hints.With(fmt.Errorf("--%s names %d addresses for %d nodes", AddressFlag, len(all), s.Nodes), "correct it, or --nodes")
	}
	for len(all) < s.Nodes {
		last := all[len(all)-1]
		if !isHostIn(last, last.Addr().Next()) {
			return nil, hints.With(fmt.Errorf("--%s: the network has no address after %s", AddressFlag, last),
				"begin with a lower address, or repeat the flag for each node")
		}
		all = append(all, netip.PrefixFrom(last.Addr().Next(), last.Bits()))
	}
	taken := []string{s.Answer(GatewayFlag)}
	for _, prefix := range all {
		if slices.Contains(taken, prefix.Addr().String()) {
			return nil, fmt.Errorf("--%s: %s is the address of another node or of the gateway", AddressFlag, prefix.Addr())
		}
		taken = append(taken, prefix.Addr().String())
	}
	return all, nil
}

func nodeNetworks(s clusterdir.Settings) []string {
	var networks []string
	for _, prefix := range givenAddresses(s) {
		networks = append(networks, prefix.Masked().String())
	}
	return unique(networks)
}

// operatorNetworks proposes the network from which this computer reaches the nodes.
func operatorNetworks(s clusterdir.Settings) []string {
	own := OwnAddress(s)
	assigned, _ := net.InterfaceAddrs() // Without them there is no proposal.
	for _, address := range assigned {
		prefix, err := netip.ParsePrefix(address.String())
		if err == nil && slices.Contains(own, prefix.Addr().String()) {
			return []string{prefix.Masked().String()}
		}
	}
	return nil
}

// OwnAddress proposes the address from which this computer reaches the first node, if it has a route.
func OwnAddress(s clusterdir.Settings) []string {
	all := givenAddresses(s)
	if len(all) == 0 {
		return nil
	}
	source, found := sourceFor(all[0].Addr())
	if !found {
		return nil
	}
	return []string{source.String()}
}

// sourceFor asks the routing table. It sends no packet.
func sourceFor(destination netip.Addr) (source netip.Addr, found bool) {
	socket, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(destination, 9)))
	if err != nil {
		return netip.Addr{}, false
	}
	defer socket.Close()
	return socket.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap(), true
}

func unique(lists ...[]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}
