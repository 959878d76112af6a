package network

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
)

// Dialer connects to something on the segment.
type Dialer func(context.Context) (net.Conn, error)

// OpenEntrance leads a port of the real host's loopback into the segment, until stop or Close. Port 0 is any free one. Other
// programs get only such addresses, because those of the segment mean something else on the real host's network.
func (n *Network) OpenEntrance(port int, dial Dialer) (address string, stop func(), err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
	if err != nil {
		return "", nil, fmt.Errorf("listen on the loopback: %w", err)
	}
	if err := n.track(listener); err != nil {
		return "", nil, err
	}
	address = listener.Addr().String()
	n.entrances.Store(address, dial)
	n.run(func() { n.relay(listener, dial) })
	return address, func() {
		n.entrances.Delete(address)
		n.release(listener)
	}, nil
}

// Forward opens an entrance to a port of a machine, and returns its address.
func (n *Network) Forward(to netip.AddrPort) (address string, stop func(), err error) {
	return n.OpenEntrance(0, func(ctx context.Context) (net.Conn, error) { return n.Dial(ctx, to) })
}

var errMachineOff = errors.New("the machine is off or cut")

// DialMachine is [Network.Dial], but does not wait for a machine that is off or cut.
func (n *Network) DialMachine(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	lease, known := n.leaseAt(to.Addr())
	if !known || !n.ethernet.isConnected(lease.MAC) {
		return nil, errMachineOff
	}
	return n.Dial(ctx, to)
}
