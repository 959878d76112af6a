package network

import (
	"context"
	"net"
	"net/netip"

	"gvisor.dev/gvisor/pkg/tcpip/adapters/gonet"
	"gvisor.dev/gvisor/pkg/tcpip/transport/tcp"
	"gvisor.dev/gvisor/pkg/waiter"
)

// maxHandshakes limits the connections to [Host] that have not been accepted or refused yet.
const maxHandshakes = 64

// ExposeWhen forwards the TCP ports of [Host] to the same ports of the real host's loopback. It asks isExposed at each
// connection. Call it before any machine is attached.
func (n *Network) ExposeWhen(isExposed func(port uint16) bool) {
	forwarder := tcp.NewForwarder(n.stack.Stack, 0, maxHandshakes, func(request *tcp.ForwarderRequest) {
		to := request.ID().Local
		if to.Addr() != Host || !isExposed(to.Port()) {
			request.Complete(true)
			return
		}
		n.forwardToLoopback(request, to.Port())
	})
	n.stack.SetTransportProtocolHandler(tcp.ProtocolNumber, forwarder.HandlePacket)
}

// forwardToLoopback connects to the service first, so that the machine sees a refusal if nothing listens.
func (n *Network) forwardToLoopback(request *tcp.ForwarderRequest, port uint16) {
	ctx, cancel := context.WithTimeout(n.ctx, dialTimeout)
	defer cancel()
	var dialer net.Dialer
	far, err := dialer.DialContext(ctx, "tcp", netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), port).String())
	if err != nil {
		request.Complete(true)
		return
	}
	defer n.release(far)
	var queue waiter.Queue
	endpoint, failure := request.CreateEndpoint(&queue)
	request.Complete(failure != nil)
	if failure != nil {
		return
	}
	near := gonet.NewTCPConn(&queue, endpoint)
	defer n.release(near)
	if n.track(far) == nil && n.track(near) == nil {
		splice(near, far)
	}
}
