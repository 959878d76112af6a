package pxe

import (
	"net"
	"slices"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/iana"
)

// bootServerPort is where PXE firmware repeats its request once the site's server has given it an address.
const bootServerPort = 4011

// skipDiscovery is PXE's vendor option that has a client load the named file without a search for boot servers.
// A BIOS needs it. Much UEFI firmware fails with it, and asks at bootServerPort without it.
var skipDiscovery = dhcpv4.OptGeneric(dhcpv4.OptionVendorSpecificInformation, []byte{6, 1, 8, 255})

// answer returns the reply to a packet that has arrived at a port, and its destination. The reply is nil unless the
// packet comes from the firmware of a known machine. It never contains an address, and is never a refusal, so it
// cannot disturb the site's DHCP server.
func (c Config) answer(packet []byte, port int, peer *net.UDPAddr) (*dhcpv4.DHCPv4, *net.UDPAddr) {
	request, err := dhcpv4.FromBytes(packet)
	if err != nil || request.OpCode != dhcpv4.OpcodeBootRequest || len(request.ClientHWAddr) != 6 || class(request) == "" {
		return nil, nil
	}
	self, kind := net.IP(c.Address.AsSlice()), dhcpv4.MessageTypeAck
	switch t := request.MessageType(); {
	case t == dhcpv4.MessageTypeDiscover && port == dhcpv4.ServerPort:
		kind = dhcpv4.MessageTypeOffer
	case (t == dhcpv4.MessageTypeRequest || t == dhcpv4.MessageTypeInform) && port == bootServerPort:
	default:
		return nil, nil
	}
	boot, known := c.Boot(request.ClientHWAddr)
	if !known {
		return nil, nil
	}
	reply, err := dhcpv4.NewReplyFromRequest(request, dhcpv4.WithMessageType(kind), dhcpv4.WithServerIP(self),
		dhcpv4.WithOption(dhcpv4.OptServerIdentifier(self)), dhcpv4.WithOption(dhcpv4.OptClassIdentifier(class(request))),
		dhcpv4.WithOptionCopied(request, dhcpv4.OptionClientMachineIdentifier))
	if err != nil {
		return nil, nil
	}
	if !boot.Name(request, reply) {
		c.Log.Warn("no boot file suits the machine's firmware", "mac", request.ClientHWAddr.String(),
			"firmware", request.ClassIdentifier())
		return nil, nil
	}
	if slices.Contains(request.ClientArch(), iana.INTEL_X86PC) {
		reply.UpdateOption(skipDiscovery)
	}
	if port == bootServerPort {
		reply.ClientIPAddr = request.ClientIPAddr
		return reply, peer
	}
	reply.SetBroadcast() // the client has no address yet, and a relay must know that
	if !request.GatewayIPAddr.IsUnspecified() {
		return reply, &net.UDPAddr{IP: request.GatewayIPAddr, Port: dhcpv4.ServerPort}
	}
	return reply, &net.UDPAddr{IP: net.IPv4bcast, Port: dhcpv4.ClientPort}
}

// serveProxy answers requests until the socket is closed.
func (c Config) serveProxy(conn net.PacketConn, port int) {
	for buffer := make([]byte, largestPacket); ; {
		length, peer, err := conn.ReadFrom(buffer)
		if err != nil {
			return
		}
		reply, to := c.answer(buffer[:length], port, peer.(*net.UDPAddr))
		if reply == nil {
			continue
		}
		if _, err := conn.WriteTo(reply.ToBytes(), to); err != nil {
			c.Log.Warn("cannot answer a boot request", "mac", reply.ClientHWAddr.String(), "error", err)
		} else {
			c.Log.Debug("answered a boot request", "mac", reply.ClientHWAddr.String(), "port", port)
		}
	}
}
