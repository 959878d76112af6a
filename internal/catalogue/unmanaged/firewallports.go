package unmanaged

import (
	"math"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
)

// probe is a connection that the host has no reason to allow.
type probe struct {
	protocol string
	from, to uint16
}

var protocols = []string{"tcp", "udp"}

// firstUnusedPort is a privileged port at which no common service listens.
const firstUnusedPort = 913

func (p probe) on(packet nft.Packet) nft.Packet {
	packet.Protocol = p.protocol
	packet.SourcePort = p.from
	packet.Port = p.to
	return packet
}

// chooseProbes combines the destination ports with all source ports, since a client can choose its own.
func (f *firewall) chooseProbes(used []uint16) {
	for _, protocol := range protocols {
		sources := sourcePorts(f.rules.SourceClasses(protocol))
		classes := f.rules.DestinationClasses(protocol)
		unused := distinctPorts(unusedPorts(f.rules.DestinationPorts(protocol), used), classes)
		f.probes = append(f.probes, combine(protocol, sources, unused)...)
		f.services = append(f.services, servicesOf(protocol, classes, unused, sources))
	}
}

func combine(protocol string, sources, destinations []uint16) []probe {
	var out []probe
	for _, from := range sources {
		for _, to := range destinations {
			out = append(out, probe{protocol, from, to})
		}
	}
	return out
}

// sourcePorts returns a port of each class.
func sourcePorts(classes nft.PortClasses) []uint16 {
	ports := []uint16{nft.EphemeralPort}
	for _, c := range classes.All {
		ports = append(ports, c.First)
	}
	return distinctPorts(ports, classes)
}

// unusedPorts returns ports so close together that each range which is too wide for a service contains one. They avoid the
// ports of services, unless those leave no gap.
func unusedPorts(named []nft.Ports, used []uint16) []uint16 {
	isService := func(port uint16) bool {
		return slices.Contains(used, port) || slices.ContainsFunc(named, func(r nft.Ports) bool {
			return r.Contains(port) && r.First > 1 && r.Last-r.First < mostServicePorts
		})
	}
	var ports []uint16
	for start := firstUnusedPort; start <= math.MaxUint16; start += mostServicePorts {
		port := start
		for port < start+mostServicePorts && port <= math.MaxUint16 && isService(uint16(port)) {
			port++
		}
		if port <= math.MaxUint16 {
			ports = append(ports, uint16(port))
		}
	}
	return ports
}

// distinctPorts keeps the first port of each class.
func distinctPorts(ports []uint16, classes nft.PortClasses) []uint16 {
	var out []uint16
	seen := map[nft.PortClass]bool{}
	for _, port := range ports {
		if class := classes.Of(port); !seen[class] {
			seen[class] = true
			out = append(out, port)
		}
	}
	return out
}
