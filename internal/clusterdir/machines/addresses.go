package machines

import (
	"errors"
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
	isPointToPoint := network.Contains(address) && network.Bits() == address.BitLen()-1
	return (isInner || isPointToPoint) && address.IsGlobalUnicast()
}

func notAHost(network netip.Prefix, address netip.Addr) error {
	return fmt.Errorf("%s is the first or the last address of %s, which no machine can have", address, network.Masked())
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
	for len(all) > 0 && len(all) < s.Nodes {
		last := all[len(all)-1]
		if !isHostIn(last, last.Addr().Next()) {
			return nil, hints.With(fmt.Errorf("the network has no address after %s", last),
				"begin with a lower address, or name one for each node")
		}
		all = append(all, netip.PrefixFrom(last.Addr().Next(), last.Bits()))
	}
	if len(all) == 0 {
		return nil, errors.New("no node has an address")
	}
	return all, checkNodeAddresses(all, s.Nodes)
}

func checkNodeAddresses(all []netip.Prefix, nodes int) error {
	if len(all) > nodes {
		return hints.With(fmt.Errorf("there are %d addresses for %d nodes", len(all), nodes), "name fewer, or raise the number of nodes")
	}
	for i, prefix := range all {
		if slices.ContainsFunc(all[:i], func(other netip.Prefix) bool { return other.Addr() == prefix.Addr() }) {
			return fmt.Errorf("%s is the address of another node", prefix.Addr())
		}
	}
	return nil
}

func fitsOtherNodes(s clusterdir.Settings, value string) error {
	prefix, _ := netip.ParsePrefix(value) // The question has checked it.
	return checkNodeAddresses(append(givenAddresses(s), prefix), s.Nodes)
}

// CheckNotANode refuses the address of a new node as that of something else.
func CheckNotANode(s clusterdir.Settings, host string) error {
	all, _ := addresses(s) // The draft reports the error.
	if slices.ContainsFunc(all, func(node netip.Prefix) bool { return node.Addr().String() == host }) {
		return fmt.Errorf("%s is the address of a node", host)
	}
	return nil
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
