package machines

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
)

// check refuses an inventory that imagebuild rack accepts, but that up cannot keep.
func (s *Inventory) check(dir clusterdir.Directory) error {
	inv := s.Written
	if inv.Image != dir.Path(clusterdir.ImageDir) || inv.ClusterCA != dir.Path(clusterdir.KeysDir) {
		return hints.With(fmt.Errorf("%s names another image or CA than those of its directory", inv.Path),
			fmt.Sprintf("write image = %q and cluster_ca = %q", clusterdir.ImageDir, clusterdir.KeysDir))
	}
	for _, m := range inv.Machines {
		if err := checkMachine(m, inv.Machines[0]); err != nil {
			return fmt.Errorf("%s: %s: %w", inv.Path, m.Name, err)
		}
	}
	return nil
}

func checkMachine(m, first inventory.Machine) error {
	c := m.Config
	switch {
	case c.ClusterName != first.Config.ClusterName:
		return hints.With(fmt.Errorf("it belongs to another cluster than %s", first.Name), "give each cluster its own directory")
	case len(c.IssuerNames) == 0:
		return hints.With(errors.New("its certificate would not name the cluster"),
			`keep issuer "cluster" in the tls block, with the cluster's host name first in names; `+
				"a certificate from your own CA belongs in a client_listener block: see imagebuild help client-listener")
	case c.Auth == nil:
		return hints.With(errors.New("its agent could not log in"), `keep auth "cert" {} in the node block`)
	case m.Gateway != "" && !routesVia(c, m.Gateway):
		return hints.With(errors.New("gateway has no effect"),
			`give address a prefix length, and the shared network block an interface with the label "main"`)
	}
	return checkPort(m)
}

func routesVia(c *node.Config, gateway string) bool {
	if c.Network == nil {
		return false
	}
	return slices.ContainsFunc(c.Network.Interfaces(), func(link netconf.Interface) bool {
		return slices.ContainsFunc(link.Routes, func(r netconf.Route) bool { return r.Via == gateway })
	})
}

// checkPort finds a machine block in which only one of the two MAC addresses was changed.
func checkPort(m inventory.Machine) error {
	network := m.Config.Network
	if network == nil || len(network.Ethernets) != 1 {
		return nil
	}
	port := network.Ethernets[0]
	isFromInit := port.ID == mainInterface && port.Match != nil && port.Match.MACAddress != ""
	if isFromInit && port.Match.MACAddress != m.MAC {
		return hints.With(fmt.Errorf("mac is %s, but its only port has the macaddress %s", m.MAC, port.Match.MACAddress),
			`correct one of them; if the node is meant to use another port, give the ethernet block another label than "main"`)
	}
	return nil
}

// Warnings names the lists of node.hcl that do not admit this computer. They may be right all the same, behind a router
// that translates addresses.
func (s *Inventory) Warnings(v clusterdir.View) []string {
	proxy, _ := s.dir.Proxy() // up has refused an invalid one.
	if v.Serves() || proxy != "" {
		return nil
	}
	m := s.Written.Machines[0]
	address, err := netip.ParseAddr(m.Address)
	if err != nil {
		return nil
	}
	source, found := sourceFor(address)
	if !found {
		return []string{fmt.Sprintf("This computer has no route to %s.", address)}
	}
	var warnings []string
	check := func(key string, networks node.Networks) {
		if !slices.ContainsFunc(networks.Prefixes(), func(n netip.Prefix) bool { return n.Contains(source) }) {
			warnings = append(warnings, fmt.Sprintf("%s in %s lacks this computer's address %s, so the nodes may refuse it.",
				key, s.Written.Path, source))
		}
	}
	check("operator.clients", m.Config.Operator.Clients)
	check("firewall.api_clients", m.Config.Firewall.APIClients)
	check("firewall.monitoring", m.Config.Firewall.Monitoring)
	return warnings
}
