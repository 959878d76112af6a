// Package networkd renders a checked network as the configuration of systemd-networkd and chrony. The files work with
// systemd 252 and later.
package networkd

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/netconf"
)

// Prefix begins the name of each file. networkd uses the first file that matches a port, and these come after the
// image's file for Azure's accelerated networking, and before its file for DHCP.
const Prefix = "75-strongroom-"

const (
	rulePriority = 1000 // before the main table
	dhcpMetric   = 1024 // networkd's default
)

// Files returns the files for /run/systemd/network by their names.
func Files(n *netconf.Network) map[string]string {
	files := map[string]string{}
	list := n.Interfaces()
	for index, i := range list {
		group := "named-"
		if i.Match.IsPattern() {
			group = "of-pattern-" // sorts between the named ports and the others
		}
		files[Prefix+group+i.ID+".network"] = network(index, list, n)
		if i.Kind != netconf.KindEthernet {
			files[Prefix+"named-"+i.ID+".netdev"] = netdev(i, list)
		}
	}
	if len(list) > 0 || n.Nameservers != nil {
		files[Prefix+"other.network"] = otherPorts(len(list) == 0 || n.OthersUseDHCP, n)
	}
	return files
}

// OutdatedDevices returns the bonds and VLANs of a network that its successor lacks, or defines in another way. networkd
// neither deletes nor changes a device that exists.
func OutdatedDevices(before, after *netconf.Network) []string {
	var names []string
	wanted := devices(after)
	for name, definition := range devices(before) {
		if wanted[name] != definition {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// devices returns, by name, all that is fixed when a device is created.
func devices(n *netconf.Network) map[string]string {
	definitions := map[string]string{}
	list := n.Interfaces()
	for _, i := range list {
		switch {
		case i.VLAN != nil:
			definitions[i.ID] = netdev(i, list) + i.VLAN.Link
		case i.Bond != nil:
			definitions[i.ID] = netdev(i, list) + strings.Join(i.Bond.Interfaces, " ")
		}
	}
	return definitions
}

// file is the text of a file in systemd's syntax.
type file struct{ strings.Builder }

func (f *file) section(name string) { fmt.Fprintf(f, "\n[%s]\n", name) }

// set writes a setting, unless the value is empty, zero or nil.
func (f *file) set(key string, value any) {
	if optional, ok := value.(*bool); ok {
		if optional == nil {
			return
		}
		value = *optional
	}
	switch value {
	case "", 0:
		return
	case true:
		value = "yes"
	case false:
		value = "no"
	}
	fmt.Fprintf(f, "%s=%v\n", key, value)
}

func newFile() *file {
	f := &file{}
	f.WriteString(header)
	return f
}

const header = "# Written by hostcheck from node.hcl or the platform's network data.\n"

func netdev(i netconf.Interface, list []netconf.Interface) string {
	f := newFile()
	f.section("NetDev")
	f.set("Name", i.ID)
	f.set("Kind", i.Kind)
	f.set("MTUBytes", i.MTU)
	if i.VLAN != nil {
		f.set("MACAddress", i.VLAN.MACAddress)
		f.section("VLAN")
		f.set("Id", i.VLAN.Tag)
		return f.String()
	}
	// networkd would invent an address, which DHCP servers and the port security of switches do not know.
	first := netconf.Find(list, cmp.Or(i.Bond.Primary, i.Bond.Interfaces[0]))
	f.set("MACAddress", cmp.Or(i.Bond.MACAddress, first.Match.MACAddress))
	f.section("Bond")
	f.set("Mode", i.Bond.Mode)
	f.set("MIIMonitorSec", "100ms") // by default a bond does not notice that a link is down
	f.set("LACPTransmitRate", i.Bond.LACPRate)
	f.set("TransmitHashPolicy", i.Bond.HashPolicy)
	return f.String()
}

func network(index int, list []netconf.Interface, n *netconf.Network) string {
	i, f := list[index], newFile()
	f.section("Match")
	f.set("Name", i.Match.Name)
	f.set("PermanentMACAddress", i.Match.MACAddress)
	f.set("Driver", i.Match.Driver)
	if i.Match.IsPattern() {
		f.set("Type", "ether")
	}
	f.section("Link")
	if i.Master != nil {
		f.set("MTUBytes", i.Master.MTU)
	} else {
		f.set("MTUBytes", i.MTU)
	}
	// A port or a trunk that is up does not mean that the node is online.
	f.set("RequiredForOnline", map[bool]string{true: "routable", false: "no"}[i.Addressed() && !i.Optional])
	f.section("Network")
	for _, other := range list {
		if other.VLAN != nil && other.VLAN.Link == i.ID {
			f.set("VLAN", other.ID)
		}
	}
	if i.Master != nil {
		f.set("Bond", i.Master.ID)
		f.set("PrimarySlave", i.Master.Primary == i.ID)
	}
	if len(i.Addresses) > 0 && !i.Match.IsPattern() {
		// The addresses outlast a link that is down, so that the server can bind them and connections survive.
		f.set("ConfigureWithoutCarrier", true)
	}
	f.addressing(i.Settings, n, dhcpMetric+index)
	for _, r := range i.Routes {
		if !r.OwnTable {
			f.route(i, r, 0)
		}
	}
	if i.Table != 0 {
		f.sourceRouting(i)
	}
	return f.String()
}

// otherPorts is for the ports that have no file of their own. They use DHCP or stay down.
func otherPorts(dhcp bool, n *netconf.Network) string {
	f := newFile()
	f.section("Match")
	f.set("Type", "ether")
	f.set("Kind", "!*")
	if !dhcp {
		f.section("Link")
		f.set("ActivationPolicy", "always-down")
		f.set("RequiredForOnline", false)
	}
	f.section("Network")
	f.addressing(netconf.Settings{DHCP4: dhcp, DHCP6: dhcp}, n, dhcpMetric)
	return f.String()
}

// addressing completes the section Network, and adds those for DHCP and router advertisements.
func (f *file) addressing(s netconf.Settings, n *netconf.Network, metric int) {
	dns := cmp.Or(n.Nameservers, &netconf.Nameservers{})
	advertised := s.DHCP6 || s.AcceptRA
	ipv6 := advertised || slices.ContainsFunc(s.Prefixes(), func(p netip.Prefix) bool { return p.Addr().Is6() })
	f.set("DHCP", map[[2]bool]string{{true, true}: "yes", {true, false}: "ipv4", {false, true}: "ipv6"}[[2]bool{s.DHCP4, s.DHCP6}])
	f.set("IPv6AcceptRA", advertised)
	f.set("LinkLocalAddressing", map[bool]string{true: "ipv6", false: "no"}[ipv6])
	for _, key := range []string{"LLMNR", "MulticastDNS", "LLDP", "EmitLLDP"} {
		f.set(key, false)
	}
	if !s.Addressed() {
		return
	}
	for _, address := range s.Addresses {
		f.set("Address", address)
	}
	// systemd-resolved takes them from networkd, and writes them to resolv.conf.
	f.set("DNS", strings.Join(dns.Addresses, " "))
	f.set("Domains", strings.Join(dns.Search, " "))
	client := dhcpClient{Machine: n.Machine, metric: metric, learnsDNS: len(dns.Addresses) == 0}
	if s.DHCP4 {
		client.version4(f, s)
	}
	if advertised {
		client.version6(f, s.DHCP6Overrides)
	}
}

func (f *file) route(i netconf.Interface, r netconf.Route, table int) {
	f.section("Route")
	f.set("Destination", r.To)
	f.set("Gateway", r.Via)
	if via, err := netip.ParseAddr(r.Via); err == nil {
		f.set("GatewayOnLink", !i.Neighbour(via) && !(via.Is6() && via.IsLinkLocalUnicast()))
	} else if r.Destination().Addr().Is4() {
		f.set("Scope", "link")
	}
	f.set("Metric", r.Priority())
	f.set("Table", table)
}

// sourceRouting sends the packets from the interface's addresses through the interface.
func (f *file) sourceRouting(i netconf.Interface) {
	for _, p := range i.Prefixes() {
		f.route(i, netconf.Route{To: p.Masked().String()}, i.Table)
		f.section("RoutingPolicyRule")
		f.set("From", netip.PrefixFrom(p.Addr(), p.Addr().BitLen()))
		f.set("Table", i.Table)
		f.set("Priority", rulePriority)
	}
	for _, r := range i.Routes {
		f.route(i, r, i.Table)
	}
}
