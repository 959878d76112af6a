package netconf

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// ReadLinks asks the kernel for the interfaces of this network namespace, sorted by name. It needs no privileges.
func ReadLinks() ([]Link, error) {
	conn, err := netlink.Dial(unix.NETLINK_ROUTE, nil)
	if err != nil {
		return nil, fmt.Errorf("cannot open netlink: %w", err)
	}
	defer conn.Close()
	k := kernel{links: map[int]*Link{}, below: map[int][2]int{}}
	for _, dump := range k.dumps() {
		header := netlink.Header{Type: dump.request, Flags: netlink.Request | netlink.Dump}
		messages, err := conn.Execute(netlink.Message{Header: header, Data: make([]byte, dump.size)})
		// A kernel can be built without routing rules.
		if err != nil && !(dump.request == unix.RTM_GETRULE && errors.Is(err, unix.EOPNOTSUPP)) {
			return nil, fmt.Errorf("cannot read the network interfaces: %w", err)
		}
		for _, m := range messages {
			dump.decode(m.Data)
		}
	}
	return k.list(), nil
}

// DeleteLink deletes a bond or a VLAN, if it exists. It needs CAP_NET_ADMIN.
func DeleteLink(name string) error {
	conn, err := netlink.Dial(unix.NETLINK_ROUTE, nil)
	if err != nil {
		return fmt.Errorf("cannot open netlink: %w", err)
	}
	defer conn.Close()
	encoder := netlink.NewAttributeEncoder()
	encoder.String(unix.IFLA_IFNAME, name)
	attributes, err := encoder.Encode()
	if err != nil {
		return err
	}
	header := netlink.Header{Type: unix.RTM_DELLINK, Flags: netlink.Request | netlink.Acknowledge}
	_, err = conn.Execute(netlink.Message{Header: header, Data: append(make([]byte, unix.SizeofIfInfomsg), attributes...)})
	if err != nil && !errors.Is(err, unix.ENODEV) {
		return fmt.Errorf("cannot delete the network interface %s: %w", name, err)
	}
	return nil
}

// kernel collects the answers of rtnetlink(7).
type kernel struct {
	links map[int]*Link  // by index
	below map[int][2]int // the indexes of a link's master and of its parent
}

// dump is one request. Each answer is a header of a fixed size, followed by attributes.
type dump struct {
	request netlink.HeaderType
	size    int
	add     func(header []byte, a attributes)
}

func (k kernel) dumps() []dump {
	return []dump{
		{unix.RTM_GETLINK, unix.SizeofIfInfomsg, k.addLink},
		{unix.RTM_GETADDR, unix.SizeofIfAddrmsg, k.addAddress},
		{unix.RTM_GETROUTE, unix.SizeofRtMsg, k.addRoute},
		{unix.RTM_GETRULE, unix.SizeofRtMsg, k.addRule},
	}
}

func (d dump) decode(message []byte) {
	if len(message) >= d.size {
		d.add(message[:d.size], attributesOf(message[d.size:]))
	}
}

func (k kernel) addLink(header []byte, a attributes) {
	index, flags := number(header[4:8]), number(header[8:12])
	info := attributesOf(a.get(unix.IFLA_LINKINFO))
	l := &Link{
		Name: name(a.get(unix.IFLA_IFNAME)), Kind: name(info.get(unix.IFLA_INFO_KIND)),
		MAC: net.HardwareAddr(a.get(unix.IFLA_PERM_ADDRESS)).String(), MTU: number(a.get(unix.IFLA_MTU)),
		Up: flags&unix.IFF_UP != 0, Carrier: flags&unix.IFF_LOWER_UP != 0, Index: index,
	}
	for _, other := range attributesOf(a.get(unix.IFLA_PROP_LIST))[unix.IFLA_ALT_IFNAME] {
		l.AltNames = append(l.AltNames, name(other))
	}
	parent := 0
	switch data := attributesOf(info.get(unix.IFLA_INFO_DATA)); {
	case l.Kind == KindVLAN:
		l.Tag, parent = number(data.get(unix.IFLA_VLAN_ID)), number(a.get(unix.IFLA_LINK))
	case l.Kind == KindBond:
		mode := number(data.get(unix.IFLA_BOND_MODE))
		l.Mode = strconv.Itoa(mode)
		if mode < len(BondModes) {
			l.Mode = BondModes[mode]
		}
		l.Aggregator = number(attributesOf(data.get(unix.IFLA_BOND_AD_INFO)).get(unix.IFLA_BOND_AD_INFO_AGGREGATOR))
	case name(info.get(unix.IFLA_INFO_SLAVE_KIND)) == KindBond:
		port := attributesOf(info.get(unix.IFLA_INFO_SLAVE_DATA))
		l.Aggregator = number(port.get(unix.IFLA_BOND_SLAVE_AD_AGGREGATOR_ID))
	}
	k.links[index], k.below[index] = l, [2]int{number(a.get(unix.IFLA_MASTER)), parent}
}

func (k kernel) addAddress(header []byte, a attributes) {
	address := cmp.Or(ip(a.get(unix.IFA_LOCAL)), ip(a.get(unix.IFA_ADDRESS)))
	if l := k.links[number(header[4:8])]; l != nil && address.IsValid() && header[2]&unix.IFA_F_DADFAILED == 0 {
		l.Addresses = append(l.Addresses, netip.PrefixFrom(address, int(header[1])))
	}
}

func (k kernel) addRoute(header []byte, a attributes) {
	everywhere := map[byte]netip.Addr{unix.AF_INET: netip.IPv4Unspecified(), unix.AF_INET6: netip.IPv6Unspecified()}
	to := netip.PrefixFrom(cmp.Or(ip(a.get(unix.RTA_DST)), everywhere[header[0]]), int(header[1]))
	if l := k.links[number(a.get(unix.RTA_OIF))]; l != nil && to.IsValid() && header[7] == unix.RTN_UNICAST {
		l.Routes = append(l.Routes, LinkRoute{to, ip(a.get(unix.RTA_GATEWAY)), number(a.get(unix.RTA_TABLE))})
	}
}

func (k kernel) addRule(_ []byte, a attributes) {
	from := ip(a.get(unix.FRA_SRC))
	for _, l := range k.links {
		if slices.ContainsFunc(l.Addresses, func(p netip.Prefix) bool { return p.Addr() == from }) {
			if l.Tables == nil {
				l.Tables = map[netip.Addr]int{}
			}
			l.Tables[from] = number(a.get(unix.FRA_TABLE))
		}
	}
}

func (k kernel) list() (links []Link) {
	nameOf := func(index int) string { return cmp.Or(k.links[index], &Link{}).Name }
	for index, l := range k.links {
		l.Master, l.Parent = nameOf(k.below[index][0]), nameOf(k.below[index][1])
		links = append(links, *l)
	}
	slices.SortFunc(links, func(a, b Link) int { return strings.Compare(a.Name, b.Name) })
	return links
}

// attributes are values by their type. An absent or malformed one reads as zero, which no comparison accepts.
type attributes map[uint16][][]byte

func attributesOf(data []byte) attributes {
	a := attributes{}
	for d, err := netlink.NewAttributeDecoder(data); err == nil && d.Next(); {
		a[d.Type()] = append(a[d.Type()], d.Bytes())
	}
	return a
}

func (a attributes) get(kind uint16) []byte {
	if len(a[kind]) == 0 {
		return nil
	}
	return a[kind][0]
}

func number(b []byte) int {
	switch len(b) {
	case 1:
		return int(b[0])
	case 2:
		return int(binary.NativeEndian.Uint16(b))
	case 4:
		return int(binary.NativeEndian.Uint32(b))
	}
	return 0
}

func name(b []byte) string { return strings.TrimRight(string(b), "\x00") }

func ip(b []byte) netip.Addr {
	a, _ := netip.AddrFromSlice(b)
	return a
}
