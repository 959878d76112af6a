package machines

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
)

// member is what the other settings of node.hcl are derived from, for one machine.
type member struct {
	name, mac string
	host      string
	// prefix is the host with the length of its network. It is invalid if no machine block gives that length.
	prefix netip.Prefix
	// gateway is empty unless the machine block states one.
	gateway string
	// The other members reach the node at these URLs. clusterAddr is empty for a template.
	apiAddr, clusterAddr string
	// isLongForm means that the machine block states api_addr.
	isLongForm    bool
	hasOwnNetwork bool
}

func newMember(name, mac, host string, parameters map[string]string) member {
	at := func(port uint16) string { return "https://" + net.JoinHostPort(host, strconv.Itoa(int(port))) }
	return member{name: name, mac: mac, host: host, apiAddr: at(APIPort(parameters)), clusterAddr: at(port(parameters, "cluster_port", 8201))}
}

func membersOf(inv *inventory.Inventory, parameters map[string]string) []member {
	var all []member
	for _, machine := range inv.Machines {
		own := parseDocument(machine.OwnPart()).root
		apiAddr := fixedURL(own.value("api_addr"))
		m := newMember(machine.Name, machine.MAC, cmp.Or(machine.Address, node.Host(apiAddr)), parameters)
		m.apiAddr = cmp.Or(apiAddr, m.apiAddr)
		if whole := parseDocument(inv.Stated(&machine)).root; whole.has("cluster_addr") {
			m.clusterAddr = fixedURL(whole.value("cluster_addr"))
		}
		m.isLongForm = own.has("api_addr")
		m.hasOwnNetwork = own.has("network")
		m.gateway = machine.Gateway
		m.prefix = machine.Prefix
		if !m.prefix.IsValid() {
			m.prefix = prefixOfNeighbour(inv, m.host)
		}
		all = append(all, m)
	}
	return all
}

// fixedURL returns "" for a template, or for a mistake.
func fixedURL(stated string) string {
	if node.Templated(stated) || node.CheckURL(node.TrimURL(stated)) != nil {
		return ""
	}
	return node.TrimURL(stated)
}

func prefixOfNeighbour(inv *inventory.Inventory, host string) netip.Prefix {
	address, _ := netip.ParseAddr(host) // No network contains the zero value.
	for _, other := range inv.Machines {
		if other.Prefix.Contains(address) {
			return netip.PrefixFrom(address, other.Prefix.Bits())
		}
	}
	return netip.Prefix{}
}

// networkOf returns the machine's network if it contains a host, and otherwise the host.
func (m member) networkOf(host string) string {
	address, _ := netip.ParseAddr(host) // No network contains the zero value.
	if m.prefix.Contains(address) {
		return m.prefix.Masked().String()
	}
	return host
}

// isAt reports whether a URL names the machine.
func (m member) isAt(url string) bool {
	isHost := func(own string) bool { return strings.EqualFold(own, node.Host(url)) }
	return slices.ContainsFunc([]string{m.host, node.Host(m.apiAddr), node.Host(m.clusterAddr)}, isHost)
}

func parseNetwork(entry string) (netip.Prefix, error) {
	if address, err := netip.ParseAddr(entry); err == nil {
		return address.Prefix(address.BitLen())
	}
	return netip.ParsePrefix(entry)
}

// excludes reports whether an address or a network lies outside all networks of a list. It is false for a DNS name.
func excludes(list []string, entry string) bool {
	inner, err := parseNetwork(entry)
	covers := func(listed string) bool {
		outer, _ := parseNetwork(listed) // The zero value contains nothing.
		return outer.Bits() <= inner.Bits() && outer.Contains(inner.Addr())
	}
	return err == nil && !slices.ContainsFunc(list, covers)
}

// admitting returns the list with those of the entries that it excludes.
func admitting(list, entries []string) []string {
	for _, entry := range entries {
		if excludes(list, entry) {
			list = append(list, entry)
		}
	}
	return list
}
