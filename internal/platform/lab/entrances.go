package lab

import (
	"net/netip"
	"net/url"
	"strconv"

	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

// discovery gives Prometheus the entrances on this computer's loopback, which only the running lab knows.
const discovery = "file_sd_configs:\n  - files: [../" + stateDir + "/" + hypervisor.TargetsFile + "]\n"

// Facts implements [derived.Source].
func (s provider) Facts() derived.Facts {
	f := s.Provider.Facts()
	f.Discovery = discovery
	return f
}

// routes returns what other programs need to reach.
func (s provider) routes() hypervisor.Routes {
	routes := hypervisor.Routes{AgentPort: imagelab.PortTelemetry, Names: map[netip.Addr]string{}}
	for _, m := range s.Written.Machines {
		address := netip.MustParseAddr(m.Address) // Opening the lab has checked it.
		routes.Machines = append(routes.Machines, address)
		routes.Names[address] = m.Name
	}
	routes.ServerPorts = []uint16{portOf(s.Written.Machines[0].Config.APIAddr)}
	if clients := s.Cluster().ClientURL; clients != "" {
		routes.ServerPorts = append(routes.ServerPorts, portOf(clients))
	}
	return routes
}

// portOf returns the port of a URL of the server, or Vault's usual one if the URL is a template.
func portOf(address string) uint16 {
	u, err := url.Parse(address)
	if err != nil {
		return imagelab.PortAPI
	}
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	if err != nil {
		return 443
	}
	return uint16(port)
}
