package network

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"gvisor.dev/gvisor/pkg/tcpip"
	"gvisor.dev/gvisor/pkg/tcpip/adapters/gonet"
	"gvisor.dev/gvisor/pkg/tcpip/network/ipv4"
	"gvisor.dev/gvisor/pkg/tcpip/transport/udp"
	"gvisor.dev/gvisor/pkg/waiter"
)

// Dial connects from the gateway to a machine.
func (n *Network) Dial(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	if !to.Addr().Is4() {
		return nil, fmt.Errorf("connect to %s: %w", to, errNotIPv4)
	}
	from := fullAddress(netip.AddrPortFrom(Gateway, 0))
	conn, err := gonet.DialTCPWithBind(ctx, n.stack.Stack, from, fullAddress(to), ipv4.ProtocolNumber)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// Listen listens for TCP connections on the segment, at any address: that of [Host], or for example that of a cloud's metadata service.
func (n *Network) Listen(at netip.AddrPort) (net.Listener, error) {
	if err := n.stack.addAddress(at.Addr()); err != nil {
		return nil, err
	}
	listener, err := gonet.ListenTCP(n.stack.Stack, fullAddress(at), ipv4.ProtocolNumber)
	if err != nil {
		return nil, fmt.Errorf("listen on %s of the lab's network: %w", at, err)
	}
	return listener, n.track(listener)
}

// ListenPacket listens for UDP datagrams on the segment.
func (n *Network) ListenPacket(at netip.AddrPort) (net.PacketConn, error) {
	if err := n.stack.addAddress(at.Addr()); err != nil {
		return nil, err
	}
	local := fullAddress(at)
	conn, err := gonet.DialUDP(n.stack.Stack, &local, nil, ipv4.ProtocolNumber)
	if err != nil {
		return nil, fmt.Errorf("listen on %s of the lab's network: %w", at, err)
	}
	return conn, n.track(conn)
}

// listenBroadcast listens for UDP datagrams on every address, and for broadcasts.
func (n *Network) listenBroadcast(port uint16) (net.PacketConn, error) {
	var queue waiter.Queue
	endpoint, err := n.stack.NewEndpoint(udp.ProtocolNumber, ipv4.ProtocolNumber, &queue)
	if err != nil {
		return nil, fmt.Errorf("listen on port %d of the lab's network: %s", port, err.String())
	}
	endpoint.SocketOptions().SetBroadcast(true)
	if err := endpoint.Bind(tcpip.FullAddress{NIC: nic, Port: port}); err != nil {
		endpoint.Close()
		return nil, fmt.Errorf("listen on port %d of the lab's network: %s", port, err.String())
	}
	conn := gonet.NewUDPConn(&queue, endpoint)
	return conn, n.track(conn)
}

// Expose forwards a TCP port of [Host] to a service of the real host.
func (n *Network) Expose(port uint16, service string) error {
	listener, err := n.Listen(netip.AddrPortFrom(Host, port))
	if err != nil {
		return err
	}
	var dialer net.Dialer
	n.run(func() {
		n.relay(listener, func(ctx context.Context) (net.Conn, error) { return dialer.DialContext(ctx, "tcp", service) })
	})
	return nil
}

// relay forwards connections until the listener is closed.
func (n *Network) relay(listener net.Listener, dial Dialer) {
	for {
		near, err := listener.Accept()
		if err != nil {
			return
		}
		n.run(func() {
			defer n.release(near)
			if n.track(near) != nil {
				return
			}
			ctx, cancel := context.WithTimeout(n.ctx, dialTimeout)
			far, err := dial(ctx)
			cancel()
			if err != nil {
				return // closes near
			}
			defer n.release(far)
			if n.track(far) == nil {
				splice(near, far)
			}
		})
	}
}

// dialTimeout allows for a guest that is emulated and busy.
const dialTimeout = 10 * time.Second

// splice copies in both directions until both have ended. It forwards a half-close.
func splice(a, b net.Conn) {
	var group sync.WaitGroup
	for _, way := range [][2]net.Conn{{a, b}, {b, a}} {
		group.Go(func() {
			_, err := io.Copy(way[1], way[0])
			half, ok := way[1].(interface{ CloseWrite() error })
			if ok && err == nil {
				half.CloseWrite()
				return
			}
			// The connection is broken, so the other direction is of no use.
			a.Close()
			b.Close()
		})
	}
	group.Wait()
}

// isClosed reports whether the error is the regular end of a connection or listener.
func isClosed(err error) bool { return errors.Is(err, net.ErrClosed) || errors.Is(err, io.EOF) }
