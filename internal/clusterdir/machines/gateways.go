package machines

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
)

// assignGateways returns the gateway of each node. It is empty if the node's network contains none of the given ones.
func assignGateways(nodes []netip.Prefix, given []string) ([]string, error) {
	assigned := make([]string, len(nodes))
	for _, value := range given {
		gateway, err := inventory.ParseIP(value)
		if err != nil {
			return nil, err
		}
		for i, node := range nodes {
			switch {
			case !isOnLink(node, gateway):
				continue
			case gateway == node.Addr():
				return nil, fmt.Errorf("%s is the address of a node, and not of the gateway", gateway)
			case gateway.Is4() && !isHostIn(node, gateway):
				return nil, notAHost(node, gateway)
			case assigned[i] != "":
				return nil, fmt.Errorf("%s has the gateway %s already", node.Masked(), assigned[i])
			}
			assigned[i] = value
		}
		if !slices.Contains(assigned, value) {
			return nil, hints.With(fmt.Errorf("%s is in none of the nodes' networks", gateway),
				"correct it, or the prefix length of the nodes' addresses")
		}
	}
	return assigned, nil
}

func isOnLink(network netip.Prefix, address netip.Addr) bool {
	isLinkLocal := network.Addr().Is6() && address.Is6() && address.IsLinkLocalUnicast()
	return isLinkLocal || network.Contains(address)
}

// gateways returns one for each node, or only empty strings if the nodes use DHCP.
func gateways(nodes []netip.Prefix, given []string) ([]string, error) {
	assigned, err := assignGateways(nodes, given)
	if err != nil {
		return nil, clusterdir.AnswerError{Flag: GatewayFlag, Err: err}
	}
	if i := slices.Index(assigned, ""); i >= 0 && len(given) > 0 {
		return nil, clusterdir.AnswerError{Flag: GatewayFlag,
			Err: hints.With(fmt.Errorf("%s has no gateway", nodes[i].Masked()), "name one gateway for each network of the nodes")}
	}
	return assigned, nil
}

func fitsNetworks(s clusterdir.Settings, gateway string) error {
	nodes, err := addresses(s)
	if err != nil {
		return nil // The draft reports it for the right flag.
	}
	_, err = assignGateways(nodes, append(s.Answers[GatewayFlag], gateway))
	return err
}

func servesAllNetworks(s clusterdir.Settings, given []string) bool {
	_, err := gateways(givenAddresses(s), given)
	return err == nil
}
