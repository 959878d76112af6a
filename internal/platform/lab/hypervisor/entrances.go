package hypervisor

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"reflect"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
)

// This file keeps the ports of this computer's loopback that lead to the machines.

// TargetsFile lists the entrances to the agents, for the file_sd_configs of Prometheus.
const TargetsFile = "targets.yml"

// entrances are those that are open.
type entrances struct {
	of        Routes
	addresses map[string]string // as in [Power]
	stops     []func()
}

func (e *entrances) close() {
	for _, stop := range e.stops {
		stop()
	}
	*e = entrances{}
}

// openEntrances returns the addresses of the entrances. Routes that are not zero replace the earlier ones.
func (s *server) openEntrances(routes Routes) (map[string]string, error) {
	s.opening.Lock()
	defer s.opening.Unlock()
	if len(routes.Machines) == 0 || reflect.DeepEqual(routes, s.entrances.of) {
		return s.entrances.addresses, nil
	}
	s.entrances.close()
	fresh := entrances{of: routes, addresses: map[string]string{}}
	for name, dial := range s.dialers(routes) {
		err := s.lab.keepPort(entrancePrefix+name, func(port int) (string, error) {
			address, stop, err := s.network.OpenEntrance(port, dial)
			if err == nil {
				fresh.addresses[name] = address
				fresh.stops = append(fresh.stops, stop)
			}
			return address, err
		})
		if err != nil {
			fresh.close()
			return nil, err
		}
	}
	if err := s.writeTargets(fresh); err != nil {
		fresh.close()
		return nil, err
	}
	s.entrances = fresh
	return fresh.addresses, nil
}

// dialers returns those of the entrances, by their names.
func (s *server) dialers(routes Routes) map[string]network.Dialer {
	all := map[string]network.Dialer{}
	machines := func() []netip.Addr { return routes.Machines }
	for _, port := range routes.ServerPorts {
		all[fmt.Sprintf(":%d", port)] = s.network.ToActive(machines, routes.AgentPort, port)
	}
	for _, machine := range routes.Machines {
		for _, port := range append([]uint16{routes.AgentPort}, routes.ServerPorts...) {
			to := netip.AddrPortFrom(machine, port)
			all[to.String()] = func(ctx context.Context) (net.Conn, error) { return s.network.DialMachine(ctx, to) }
		}
	}
	return all
}

func (s *server) writeTargets(e entrances) error {
	content := ""
	for _, machine := range e.of.Machines {
		entrance := e.addresses[netip.AddrPortFrom(machine, e.of.AgentPort).String()]
		content += fmt.Sprintf("- {targets: [%q], labels: {node: %q}}\n", entrance, e.of.Names[machine])
	}
	return atomicfile.WriteFile(s.lab.path(TargetsFile), []byte(content), 0o644)
}

// keepPort calls listen with the port that a file has from the last time, which the user's shell may still have in its
// variables. If that fails, it takes any port. listen returns an address that ends with the port.
func (l Lab) keepPort(file string, listen func(port int) (string, error)) error {
	last, _ := text.ReadFile(l.path(file))
	port, _ := strconv.Atoi(string(last)) // 0 is any port.
	address, err := listen(port)
	if err != nil {
		address, err = listen(0)
	}
	if err != nil {
		return err
	}
	return os.WriteFile(l.path(file), []byte(address[strings.LastIndex(address, ":")+1:]), 0o600)
}
