package pxe

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"
)

// listen opens a UDP socket that receives and sends on one interface only. It does not share its port, because it would
// then take packets away from a DHCP server on the same host.
func listen(device string, at netip.AddrPort) (net.PacketConn, error) {
	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		var bindErr error
		err := raw.Control(func(fd uintptr) { bindErr = syscall.BindToDevice(int(fd), device) })
		return errors.Join(err, bindErr)
	}}
	conn, err := config.ListenPacket(context.Background(), "udp4", at.String())
	if e, ok := errors.AsType[*net.OpError](err); ok {
		return nil, e.Err // the caller names the port
	}
	return conn, err
}
