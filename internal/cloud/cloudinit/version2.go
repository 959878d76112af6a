package cloudinit

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/catalogue/netconf"
)

// device2 is an ethernet, a bond or a VLAN in version 2 of network-config, which is a subset of netplan.
type device2 struct {
	Match *struct {
		MACAddress, Name string
		Driver           words
		Rest             map[string]any `yaml:",inline"`
	}
	SetName                        string `yaml:"set-name"`
	MACAddress, Gateway4, Gateway6 string
	DHCP4, DHCP6, Optional, MTU    string
	AcceptRA                       string            `yaml:"accept-ra"`
	Identifier                     string            `yaml:"dhcp-identifier"`
	Overrides4                     map[string]string `yaml:"dhcp4-overrides"`
	Overrides6                     map[string]string `yaml:"dhcp6-overrides"`
	Addresses                      any               // a text, or a list of texts and of addresses with options
	Netmask                        string
	Nameservers                    struct {
		Addresses, Search words
		Rest              map[string]any `yaml:",inline"`
	}
	Routes     []route2
	Policies   []policy2 `yaml:"routing-policy"`
	Interfaces words
	Parameters map[string]any
	ID, Link   string
	Rest       map[string]any `yaml:",inline"`
}

func (b *Builder) version2(config *yaml.Node) error {
	var c struct {
		Version                 string
		Ethernets, Bonds, VLANs map[string]device2
		Rest                    map[string]any `yaml:",inline"`
	}
	if err := b.decode(config, &c); err != nil {
		return err
	}
	for _, kind := range slices.Sorted(maps.Keys(c.Rest)) {
		if devices, _ := c.Rest[kind].(map[string]any); len(devices) > 0 {
			b.Refuse("%s are not supported", kind)
			delete(c.Rest, kind)
		}
	}
	b.LeaveOut("network-config", c.Rest)
	renamed := map[string]string{} // A bond or a VLAN may refer to a port by its set-name.
	for _, id := range slices.Sorted(maps.Keys(c.Ethernets)) {
		d := c.Ethernets[id]
		if _, isLabel := c.Ethernets[d.SetName]; !isLabel && d.SetName != "" {
			renamed[d.SetName] = id
		}
		e := netconf.Ethernet{ID: id, Settings: b.settings2(id, d)}
		if m := d.Match; m != nil {
			e.Match = &netconf.Match{MACAddress: m.MACAddress, Name: m.Name, Driver: strings.Join(m.Driver, " ")}
			if len(m.Driver) > 0 {
				b.NewForm = "a match by driver"
			}
			b.refuseKeys(id+": match", m.Rest, slices.Sorted(maps.Keys(m.Rest))...)
		}
		keepsAddress := d.Match != nil && strings.EqualFold(d.MACAddress, d.Match.MACAddress)
		if d.MACAddress != "" && !keepsAddress {
			b.Refuse("%s: changing the MAC address of a port is not supported", id)
		}
		b.Ethernets = append(b.Ethernets, e)
	}
	for _, id := range slices.Sorted(maps.Keys(c.Bonds)) {
		d := c.Bonds[id]
		bond := netconf.Bond{ID: id, Interfaces: d.Interfaces, MACAddress: d.MACAddress, Settings: b.settings2(id, d)}
		b.BondOptions(&bond, d.Parameters)
		bond.Primary = cmp.Or(renamed[bond.Primary], bond.Primary)
		for i, port := range bond.Interfaces {
			bond.Interfaces[i] = cmp.Or(renamed[port], port)
		}
		b.Bonds = append(b.Bonds, bond)
	}
	for _, id := range slices.Sorted(maps.Keys(c.VLANs)) {
		d := c.VLANs[id]
		if port := renamed[d.Link]; port != "" {
			d.Link = port
			b.NewForm = "a VLAN that refers to a set-name"
		}
		tag := b.Number(id, "id", d.ID)
		vlan := netconf.VLAN{ID: id, Tag: tag, Link: d.Link, MACAddress: d.MACAddress, Settings: b.settings2(id, d)}
		b.VLANs = append(b.VLANs, vlan)
	}
	return nil
}

func (b *Builder) settings2(id string, d device2) netconf.Settings {
	s := netconf.Settings{
		DHCP4:          b.isTrue(id, "dhcp4", d.DHCP4),
		DHCP6:          b.isTrue(id, "dhcp6", d.DHCP6),
		AcceptRA:       b.isTrue(id, "accept-ra", d.AcceptRA),
		Optional:       b.isTrue(id, "optional", d.Optional),
		MTU:            b.Number(id, "mtu", d.MTU),
		DHCP4Overrides: b.overrides(id+": dhcp4-overrides", d.Overrides4, true),
		DHCP6Overrides: b.overrides(id+": dhcp6-overrides", d.Overrides6, false),
	}
	switch d.Identifier {
	case "":
	case "mac", "duid":
		s.DHCP4Overrides.ByMAC = new(d.Identifier == "mac")
	default:
		b.notice("%s: dhcp-identifier is left out, because %q is neither mac nor duid", id, d.Identifier)
	}
	for _, address := range b.addresses2(id, d.Addresses) {
		b.addAddress(id, &s, address, d.Netmask)
	}
	b.routes2(id, &s, d)
	if d.SetName != "" {
		b.notice("%s: set-name is left out, because a node does not rename ports", id)
	}
	b.Resolver(d.Nameservers.Addresses, d.Nameservers.Search)
	b.LeaveOut(id+": nameservers", d.Nameservers.Rest)
	b.refuseKeys(id, d.Rest, "auth")
	return s
}

func (b *Builder) addresses2(id string, value any) (list []string) {
	switch v := value.(type) {
	case nil:
	case []any:
		for _, item := range v {
			list = append(list, b.addresses2(id, item)...)
		}
	case map[string]any:
		list = slices.Sorted(maps.Keys(v))
		b.notice("%s: the options of the address %s are left out", id, strings.Join(list, ", "))
	default:
		list = splitWords(fmt.Sprint(v))
	}
	return list
}

func (b *Builder) overrides(place string, keys map[string]string, ipv4 bool) (o netconf.Overrides) {
	choices := map[string]**bool{"use-dns": &o.UseDNS, "use-domains": &o.UseDomains, "use-hostname": &o.UseHostname}
	if ipv4 {
		choices["use-mtu"] = &o.UseMTU
		choices["use-routes"] = &o.UseRoutes
		choices["send-hostname"] = &o.SendHostname
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		switch value := keys[key]; {
		case choices[key] != nil:
			*choices[key] = b.choice(place, key, value)
		case key == "route-metric" && value == "0":
			o.RouteMetric = 1 // 0 would mean the default
		case key == "route-metric":
			o.RouteMetric = b.Number(place, key, value)
		case key == "hostname" && ipv4:
			o.Hostname = value
		default:
			b.LeaveOut(place, map[string]any{key: nil})
		}
	}
	return o
}

// refuseKeys refuses the essential keys among those that have no counterpart, and leaves the others out.
func (b *Builder) refuseKeys(place string, keys map[string]any, essential ...string) {
	for _, key := range essential {
		if _, set := keys[key]; set {
			b.Refuse("%s: %s is not supported", place, key)
			delete(keys, key)
		}
	}
	b.LeaveOut(place, keys)
}
