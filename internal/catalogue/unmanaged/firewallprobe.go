package unmanaged

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
)

// firewall follows the first packets of connections through the host's rules. It sends nothing.
type firewall struct {
	*run
	*network
	rules     nft.Ruleset
	evaluator *nft.Evaluator
	probes    []probe
	services  [][]servicePorts // of each protocol
	stateful  bool             // A verdict can depend on earlier packets.
}

// The limits between an exception and the lack of a default.
const (
	mostServicePorts  = 4096     // in one range, such as mosh's or the node ports of Kubernetes
	mostOpenPorts     = 5000     // of one protocol: such a range, and room for smaller ones
	mostNamedMachines = 7        // consecutive addresses, as the members of a cluster have them
	mostNamedShare    = 1.0 / 16 // of all addresses
)

func (r *run) firewall() (*firewall, error) {
	rules, err := r.Ruleset(r.ctx)
	if err != nil {
		return nil, err
	}
	n, err := r.network()
	if err != nil {
		return nil, err
	}
	f := &firewall{run: r, network: n, rules: rules, evaluator: rules.Evaluator(), stateful: rules.DependsOnEarlierPackets()}
	f.chooseProbes(append(r.serverPorts(), r.sshPorts()...))
	return f, nil
}

func prefix(text string) nft.Addresses { return nft.Network(netip.MustParsePrefix(text)) }

// peersOf returns the addresses that another machine can have when it talks to an address.
func (f *firewall) peersOf(address netip.Addr) nft.Addresses {
	peers := prefix("fe80::/64")
	switch {
	case address.Is4():
		peers = prefix("0.0.0.0/0").Minus(prefix("0.0.0.0/8")).Minus(prefix("127.0.0.0/8")).Minus(prefix("224.0.0.0/3"))
	case !address.IsLinkLocalUnicast():
		peers = peers.Union(prefix("2000::/3")).Union(prefix("fc00::/7"))
	}
	for _, guest := range f.guests {
		if routable(guest.address.Addr(), address) {
			peers = peers.Minus(f.behind(guest))
		}
	}
	return peers
}

// behind returns the addresses of a bridge's guests. A narrower network of another interface takes precedence.
func (n *network) behind(bridge reachable) nft.Addresses {
	guests := nft.Network(bridge.address)
	for _, at := range n.outside {
		if at.address.Overlaps(bridge.address) && at.address.Bits() >= bridge.address.Bits() {
			guests = guests.Minus(nft.Network(at.address))
		}
	}
	return guests
}

// routable reports whether a router would pass packets between the networks of two addresses.
func routable(a, b netip.Addr) bool {
	return a.Is4() == b.Is4() && a.IsGlobalUnicast() && b.IsGlobalUnicast()
}

// verdicts collects what happens to probes.
type verdicts struct {
	denied              []string // rules
	exceptions          []string // peers that the rules name, and that may use every port
	accepted, undecided sidesByRule
}

// sidesByRule says for each rule to whom it applies: "192.0.2.0/24 on eth0".
type sidesByRule map[string][]string

func (s *sidesByRule) add(rule, side string) {
	if *s == nil {
		*s = sidesByRule{}
	}
	rule = cmp.Or(rule, "default: there are no rules")
	(*s)[rule] = appendNew((*s)[rule], side)
}

func (s sidesByRule) String() string {
	var out []string
	for _, rule := range slices.Sorted(maps.Keys(s)) {
		out = append(out, rule+" (for "+list(s[rule], "")+")")
	}
	return strings.Join(out, "; ")
}

func appendNew(all []string, one string) []string {
	if slices.Contains(all, one) {
		return all
	}
	return append(all, one)
}

// crowd stands for more peers than an exception may name.
type crowd struct {
	name    string
	example netip.Addr
}

// mostListed bounds the ranges of one probe that a report names.
const mostListed = 8

// everybody returns a crowd if the peers are a large part of the Internet.
func everybody(peers nft.Addresses) []crowd {
	switch {
	case peers.Share() <= mostNamedShare:
		return nil
	case peers.First().Is4():
		return []crowd{{"IPv4", peers.First()}}
	}
	return []crowd{{"IPv6", peers.First()}}
}

// networksIn returns the whole networks among some peers. The host's own network counts however small it is.
func networksIn(peers nft.Addresses, own netip.Prefix) []crowd {
	if all := everybody(peers); all != nil {
		return all
	}
	var out []crowd
	for r := range peers.Ranges() {
		if r.Size() > mostNamedMachines && len(out) < mostListed {
			out = append(out, crowd{r.String(), r.First})
		}
	}
	if out == nil && !own.IsSingleIP() && nft.Network(own).Minus(peers).IsEmpty() {
		return []crowd{{own.Masked().String(), own.Addr()}}
	}
	return out
}

// traffic stands for the connections between one address and all its peers.
type traffic struct {
	side   string     // the interface, as a report names it
	packet nft.Packet // without ports, and without the peer's address
	peers  nft.Addresses
	crowds func(nft.Addresses) []crowd
}

// tryInbound tries a packet without a source from all peers. Single machines may be allowed every port, but no network.
func (f *firewall) tryInbound(found *verdicts, at reachable, packet nft.Packet) {
	crowds := func(peers nft.Addresses) []crowd { return networksIn(peers, at.address) }
	f.tryPorts(found, traffic{oneLine(at.name), packet, f.peersOf(packet.Destination), crowds})
}

// tryOutbound tries a packet without a destination to all peers. A list of networks is a limit, even without ports.
func (f *firewall) tryOutbound(found *verdicts, at reachable, packet nft.Packet) {
	f.tryPorts(found, traffic{oneLine(at.name), packet, f.peersOf(packet.Source), everybody})
}

// tryPorts ends with the plainest way in which it finds the rules open.
func (f *firewall) tryPorts(found *verdicts, t traffic) {
	open := false
	for packet := range f.packets(t, f.probes) {
		if open && packet.Persistent {
			break
		}
		if f.try(found, t, packet) {
			open = true
		}
	}
	if open {
		return
	}
	for _, services := range f.services {
		f.tryServices(found, t, services)
	}
}

// packets yields the first packet of each probe, and then the persistent ones.
func (f *firewall) packets(t traffic, probes []probe) iter.Seq[nft.Packet] {
	outbound := t.packet.Source.IsValid()
	return func(yield func(nft.Packet) bool) {
		for _, persistent := range slices.Compact([]bool{false, f.stateful}) {
			t.packet.Persistent = persistent
			for _, p := range probes {
				if outbound && p.from != nft.EphemeralPort {
					continue
				}
				if !yield(p.on(t.packet)) {
					return
				}
			}
		}
	}
}

// try reports whether the rules accept a packet for a crowd.
func (f *firewall) try(found *verdicts, t traffic, packet nft.Packet) bool {
	note := func(sides *sidesByRule, c crowd) {
		side := fmt.Sprintf("%s on %s", c.name, t.side)
		if packet.Persistent {
			side += " after earlier packets"
		}
		sides.add(f.evaluator.Decide(packet.With(c.example)).Rule, side)
	}
	survey := f.evaluator.Survey(packet, t.peers)
	accepted, undecided := t.crowds(survey.Accepted), t.crowds(survey.Undecided)
	for _, c := range accepted {
		note(&found.accepted, c)
	}
	for _, c := range undecided {
		note(&found.undecided, c)
	}
	if len(accepted) == 0 && len(undecided) == 0 && !packet.Persistent {
		found.noteDenial(survey)
	}
	return len(accepted) > 0
}

func (found *verdicts) noteDenial(survey nft.Survey) {
	if survey.DroppedBy != "" {
		found.denied = appendNew(found.denied, survey.DroppedBy)
	}
	for r := range survey.Accepted.Union(survey.Undecided).Ranges() {
		if len(found.exceptions) >= mostListed && !slices.Contains(found.exceptions, r.String()) {
			found.exceptions = appendNew(found.exceptions, "further addresses")
			return
		}
		found.exceptions = appendNew(found.exceptions, r.String())
	}
}
