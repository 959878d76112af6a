package unmanaged

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
)

// widestServices is how many classes of ports are tried with every source port. The others are tried with one.
const widestServices = 32

// servicePorts stands for ports that the rules treat alike, and that are few enough to be those of a service.
type servicePorts struct {
	ports  int
	probes []probe
}

// servicesOf returns the classes of ports that contain no unused port, the largest first. It returns nil if they may all be open.
func servicesOf(protocol string, classes nft.PortClasses, unused, sources []uint16) []servicePorts {
	named := slices.DeleteFunc(slices.Clone(classes.All), func(c nft.PortClass) bool {
		return slices.ContainsFunc(unused, func(port uint16) bool { return classes.Of(port) == c })
	})
	slices.SortStableFunc(named, func(a, b nft.PortClass) int { return cmp.Compare(b.Size, a.Size) })
	var out []servicePorts
	total := 0
	for i, class := range named {
		if i == widestServices {
			sources = []uint16{nft.EphemeralPort}
		}
		out = append(out, servicePorts{class.Size, combine(protocol, sources, []uint16{class.First})})
		total += class.Size
	}
	if total <= mostOpenPorts {
		return nil
	}
	return out
}

// opening says to which crowds the ports of a service are open.
type opening struct {
	ports  int
	peers  nft.Addresses
	packet nft.Packet // one that gets through
}

// tryServices looks for a crowd to which the services of one protocol together open too many ports.
func (f *firewall) tryServices(found *verdicts, t traffic, services []servicePorts) {
	var sure, possible []opening
	for _, s := range services {
		accepted := opening{ports: s.ports}
		undenied := opening{ports: s.ports}
		for packet := range f.packets(t, s.probes) {
			survey := f.evaluator.Survey(packet, t.peers)
			accepted.extend(t, packet, survey.Accepted)
			undenied.extend(t, packet, survey.Accepted.Union(survey.Undecided))
		}
		sure = append(sure, accepted)
		possible = append(possible, undenied)
	}
	if !f.noteExcess(&found.accepted, t, sure) {
		f.noteExcess(&found.undecided, t, possible)
	}
}

func (o *opening) extend(t traffic, packet nft.Packet, peers nft.Addresses) {
	if len(t.crowds(peers)) > 0 {
		o.peers = o.peers.Union(peers)
		o.packet = packet
	}
}

// noteExcess notes the first crowd that reaches too many ports, and reports whether there is one.
func (f *firewall) noteExcess(sides *sidesByRule, t traffic, openings []opening) bool {
	counted := map[netip.Addr]bool{}
	for _, o := range openings {
		for _, c := range t.crowds(o.peers) {
			if counted[c.example] {
				continue
			}
			counted[c.example] = true
			if total := portsOpenTo(c.example, openings); total > mostOpenPorts {
				sides.add(f.evaluator.Decide(o.packet.With(c.example)).Rule,
					fmt.Sprintf("%s on %s, with %d open %s ports in all", c.name, t.side, total, o.packet.Protocol))
				return true
			}
		}
	}
	return false
}

func portsOpenTo(peer netip.Addr, openings []opening) int {
	total := 0
	for _, o := range openings {
		if o.peers.Contains(peer) {
			total += o.ports
		}
	}
	return total
}
