package unmanaged

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
)

// mostPublished bounds the ports that are followed, since each has rules of its own that all others pass too.
const mostPublished = 100

// publishedPorts looks for ports that NAT opens to everybody although the rules for input deny them, as docker run
// --publish does behind ufw.
func (f *firewall) publishedPorts() {
	probes := slices.Clone(f.probes)
	for _, protocol := range protocols {
		ports := f.rules.TranslatedPorts(protocol)
		if len(ports) > mostPublished {
			f.unknown(hookSource("prerouting"), unusedDenied,
				fmt.Errorf("the host publishes %d %s ports, and hostcheck follows only %d", len(ports), protocol, mostPublished))
			ports = ports[:mostPublished]
		}
		for _, named := range ports {
			probes = append(probes, probe{protocol: protocol, to: named.Last})
		}
	}
	var found verdicts
	for _, at := range f.outside {
		address := at.address.Addr()
		peers := f.peersOf(address)
		for _, p := range probes {
			packet := p.on(nft.Packet{Hook: "input", Interface: at.name, Destination: address})
			for _, t := range f.evaluator.Translations(packet, peers) {
				f.followPublished(&found, packet, t)
			}
		}
	}
	f.reportVerdicts("prerouting", found, func() []string {
		return []string{
			"# a port that a container publishes bypasses the rules for input, also those of ufw and firewalld",
			"# if no other machine needs it, publish it on 127.0.0.1 only; otherwise limit its sources at the hook forward, " +
				"for Docker in the chain DOCKER-USER",
		}
	})
}

// followPublished follows a packet for the host to its new destination.
func (f *firewall) followPublished(found *verdicts, packet nft.Packet, t nft.Translation) {
	intended := f.evaluator.Survey(packet, t.Peers).Accepted
	unintended := t.Peers.Minus(intended)
	if everybody(unintended) == nil || !f.mayForward(packet.Interface, packet.Destination) {
		return
	}
	if f.leadsToServer(packet, t) && !f.limitsSources(packet, intended) {
		return
	}
	side := fmt.Sprintf("port %d/%s on %s", packet.Port, packet.Protocol, oneLine(packet.Interface))
	if !t.To.IsValid() {
		found.undecided.add(t.Rule, side)
		return
	}
	g, isGuest := f.guestAt(t.To.Addr())
	if !isGuest || g.link == packet.Interface {
		return
	}
	survey := f.evaluator.Survey(nft.Packet{
		Hook: "forward", Interface: packet.Interface, Exit: g.link, Protocol: packet.Protocol, SourcePort: packet.SourcePort,
		Destination: g.address, Port: t.To.Port(), Original: netip.AddrPortFrom(packet.Destination, packet.Port),
	}, unintended)
	switch {
	case t.Sure && everybody(survey.Accepted) != nil:
		found.accepted.add(t.Rule, side)
	case everybody(survey.Accepted.Union(survey.Undecided)) != nil:
		found.undecided.add(t.Rule, side)
	}
}

// limitsSources reports whether a rule for input admits some peers to the packet's port in particular.
func (f *firewall) limitsSources(packet nft.Packet, admitted nft.Addresses) bool {
	packet.Port = firstUnusedPort
	return !admitted.Minus(f.evaluator.Survey(packet, admitted).Accepted).IsEmpty()
}

// leadsToServer reports whether a published port is a server's, which is meant to be reached.
func (f *firewall) leadsToServer(packet nft.Packet, t nft.Translation) bool {
	if !t.To.IsValid() {
		return slices.Contains(f.serverPorts(), packet.Port)
	}
	return slices.Contains(f.serverPorts(), t.To.Port()) && slices.ContainsFunc(f.servers, func(s *Server) bool {
		addresses, _ := ownAddresses(f.Host, s.PID)
		return slices.Contains(addresses, t.To.Addr())
	})
}
