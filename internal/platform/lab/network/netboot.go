package network

import (
	"io/fs"
	"net"
	"net/netip"

	"gvisor.dev/gvisor/pkg/tcpip/adapters/gonet"
	"gvisor.dev/gvisor/pkg/tcpip/network/ipv4"

	"github.com/strongroom/strongroom/internal/platform/baremetal/pxe"
)

// Boot names the boot files for the DHCP clients of one machine.
type Boot = pxe.Boot

// SetBoot sets the boot files of a machine.
func (n *Network) SetBoot(l *Lease, b Boot) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l.boot = b
}

// ServeFiles serves files by TFTP at the gateway's address.
func (n *Network) ServeFiles(files fs.FS) error {
	conn, err := n.ListenPacket(netip.AddrPortFrom(Gateway, pxe.TFTPPort))
	if err != nil {
		return err
	}
	server := pxe.TFTP{Files: files, Log: n.log, Listen: func() (net.PacketConn, error) {
		local := fullAddress(netip.AddrPortFrom(Gateway, 0))
		return gonet.DialUDP(n.stack.Stack, &local, nil, ipv4.ProtocolNumber)
	}}
	n.run(func() { server.Serve(n.ctx, conn) })
	return nil
}
