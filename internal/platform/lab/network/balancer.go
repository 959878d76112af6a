package network

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"time"
)

// healthTimeout leaves most of [dialTimeout] for the connection itself.
const healthTimeout = 3 * time.Second

// ToActive returns a dialer for a port of the active node, because a standby does not forward some requests.
// Without an active node, it takes the first machine that accepts the connection.
func (n *Network) ToActive(machines func() []netip.Addr, agentPort, port uint16) Dialer {
	return func(ctx context.Context) (conn net.Conn, err error) {
		candidates := machines()
		if active, found := n.findActive(ctx, candidates, agentPort); found {
			candidates = slices.Concat([]netip.Addr{active}, candidates)
		}
		err = errMachineOff
		for _, address := range candidates {
			conn, err = n.DialMachine(ctx, netip.AddrPortFrom(address, port))
			if err == nil {
				break
			}
		}
		return conn, err
	}
}

func (n *Network) findActive(ctx context.Context, machines []netip.Addr, agentPort uint16) (netip.Addr, bool) {
	if len(machines) < 2 {
		return netip.Addr{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	answers := make(chan netip.Addr, len(machines))
	for _, address := range machines {
		go func() {
			if !n.isActive(ctx, netip.AddrPortFrom(address, agentPort)) {
				address = netip.Addr{}
			}
			answers <- address
		}()
	}
	for range machines {
		if address := <-answers; address.IsValid() {
			return address, true
		}
	}
	return netip.Addr{}, false
}

// isActive asks an agent as a load balancer does. It sends no secret, and the client verifies the node that it gets.
func (n *Network) isActive(ctx context.Context, agent netip.AddrPort) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+agent.String()+"/healthz?standbyok=false&perfstandbyok=false", nil)
	if err != nil {
		return false
	}
	transport := &http.Transport{
		DialContext:       func(context.Context, string, string) (net.Conn, error) { return n.DialMachine(ctx, agent) },
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
		DisableKeepAlives: true,
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}
