//go:build !linux

package pxe

import (
	"net"
	"net/netip"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func listen(string, netip.AddrPort) (net.PacketConn, error) {
	return nil, hints.NeedsLinux("the proxy DHCP server")
}
