package network

import (
	"bytes"
	"net"
	"time"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/dhcpv4/server4"
)

const (
	dhcpPort  = 67
	leaseTime = 24 * time.Hour
)

// serveDHCP responds to machines with a lease, and to no other client.
func (n *Network) serveDHCP() error {
	conn, err := n.listenBroadcast(dhcpPort)
	if err != nil {
		return err
	}
	server, err := server4.NewServer("", nil, func(conn net.PacketConn, peer net.Addr, request *dhcpv4.DHCPv4) {
		reply, err := n.dhcpReply(request)
		if err != nil {
			n.log.Debug("DHCP request failed", "error", err)
			return
		}
		if reply != nil {
			conn.WriteTo(reply.ToBytes(), peer)
		}
	}, server4.WithConn(conn))
	if err != nil {
		return err
	}
	n.run(func() { server.Serve() })
	return nil
}

// dhcpReply is nil for a request that gets no reply.
func (n *Network) dhcpReply(request *dhcpv4.DHCPv4) (*dhcpv4.DHCPv4, error) {
	lease, ok := n.find(func(l *Lease) bool { return bytes.Equal(l.MAC[:], request.ClientHWAddr) })
	if !ok || lease.trunk.VLAN != 0 && !lease.trunk.DHCP {
		return nil, nil
	}
	messageType := dhcpv4.MessageTypeOffer
	switch request.MessageType() {
	case dhcpv4.MessageTypeDiscover:
	case dhcpv4.MessageTypeRequest:
		messageType = dhcpv4.MessageTypeAck
		requested := request.RequestedIPAddress()
		if requested == nil {
			requested = request.ClientIPAddr
		}
		if !requested.Equal(lease.Address.AsSlice()) {
			messageType = dhcpv4.MessageTypeNak
		}
	default:
		return nil, nil
	}
	gateway := net.IP(Gateway.AsSlice())
	reply, err := dhcpv4.NewReplyFromRequest(request, dhcpv4.WithMessageType(messageType), dhcpv4.WithServerIP(gateway),
		dhcpv4.WithOption(dhcpv4.OptServerIdentifier(gateway)))
	if err != nil || messageType == dhcpv4.MessageTypeNak {
		return reply, err
	}
	reply.YourIPAddr = lease.Address.AsSlice()
	for _, option := range []dhcpv4.Option{
		dhcpv4.OptSubnetMask(net.CIDRMask(Subnet.Bits(), 32)),
		dhcpv4.OptRouter(gateway),
		dhcpv4.OptDNS(gateway),
		dhcpv4.OptNTPServers(gateway),
		dhcpv4.OptDomainName(Domain),
		dhcpv4.OptIPAddressLeaseTime(leaseTime),
	} {
		reply.UpdateOption(option)
	}
	lease.boot.Name(request, reply)
	n.mu.Lock()
	defer n.mu.Unlock()
	for code, value := range lease.options { // find copies the lease, but not its map
		reply.UpdateOption(dhcpv4.OptGeneric(dhcpv4.GenericOptionCode(code), value))
	}
	return reply, nil
}
