package network

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"gvisor.dev/gvisor/pkg/buffer"
	"gvisor.dev/gvisor/pkg/tcpip"
	"gvisor.dev/gvisor/pkg/tcpip/link/channel"
	"gvisor.dev/gvisor/pkg/tcpip/link/ethernet"
	"gvisor.dev/gvisor/pkg/tcpip/network/arp"
	"gvisor.dev/gvisor/pkg/tcpip/network/ipv4"
	"gvisor.dev/gvisor/pkg/tcpip/stack"
	"gvisor.dev/gvisor/pkg/tcpip/transport/icmp"
	"gvisor.dev/gvisor/pkg/tcpip/transport/tcp"
	"gvisor.dev/gvisor/pkg/tcpip/transport/udp"
)

const nic tcpip.NICID = 1

// hostMAC is a locally administered address, like those of the machines.
var hostMAC = MAC{0x52, 0x54, 0x00, 0x00, 0x02, 0x02}

// sendBuffer is small enough that the uploads of an image to five machines do not overflow a queue of [queueLength].
const sendBuffer = 256 << 10

var tcpOptions = []tcpip.SettableTransportProtocolOption{
	// Without selective acknowledgements one lost frame costs a slow emulated guest a second.
	new(tcpip.TCPSACKEnabled(true)),
	// With its default, RACK, the stack can answer a burst of losses by one timeout after the other, for minutes.
	new(tcpip.TCPRecovery(0)),
	&tcpip.TCPSendBufferSizeRangeOption{Min: tcp.MinBufferSize, Default: sendBuffer, Max: sendBuffer},
}

// hostStack is the TCP/IP stack of the virtual host. It drops packets to addresses that are not its own.
type hostStack struct {
	*stack.Stack
	link *channel.Endpoint

	mu        sync.Mutex
	addresses []netip.Addr
}

func newHostStack() (*hostStack, error) {
	s := &hostStack{
		Stack: stack.New(stack.Options{
			NetworkProtocols:   []stack.NetworkProtocolFactory{ipv4.NewProtocol, arp.NewProtocol},
			TransportProtocols: []stack.TransportProtocolFactory{tcp.NewProtocol, udp.NewProtocol, icmp.NewProtocol4},
		}),
		link: channel.New(queueLength, longestFrame, tcpip.LinkAddress(hostMAC[:])),
	}
	if err := s.CreateNIC(nic, ethernet.New(s.link)); err != nil {
		return nil, fmt.Errorf("create the network interface: %s", err.String())
	}
	for _, option := range tcpOptions {
		if err := s.SetTransportProtocolOption(tcp.ProtocolNumber, option); err != nil {
			return nil, fmt.Errorf("set %T: %s", option, err.String())
		}
	}
	s.SetRouteTable([]tcpip.Route{{Destination: Subnet, NIC: nic}})
	for _, a := range []netip.Addr{Gateway, Host} {
		if err := s.addAddress(a); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// addAddress adds an address to the host, if it does not have it.
func (s *hostStack) addAddress(a netip.Addr) error {
	if !a.Is4() {
		return fmt.Errorf("add address %s: only IPv4 is supported", a)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.addresses, a) {
		return nil
	}
	bits := 32
	if Subnet.Contains(a) {
		bits = Subnet.Bits()
	}
	err := s.AddProtocolAddress(nic, tcpip.ProtocolAddress{
		Protocol:          ipv4.ProtocolNumber,
		AddressWithPrefix: netip.PrefixFrom(a, bits),
	}, stack.AddressProperties{})
	if err != nil {
		return fmt.Errorf("add address %s: %s", a, err.String())
	}
	s.addresses = append(s.addresses, a)
	return nil
}

// inject delivers a frame to the stack.
func (s *hostStack) inject(frame []byte) {
	packet := stack.NewPacketBuffer(stack.PacketBufferOptions{Payload: buffer.MakeWithData(frame)})
	defer packet.DecRef()
	s.link.InjectInbound(0, packet) // the protocol is in the frame
}

// send calls forward with each outgoing frame until ctx ends.
func (s *hostStack) send(ctx context.Context, forward func([]byte)) {
	for {
		packet := s.link.ReadContext(ctx)
		if packet == nil {
			return
		}
		view := packet.ToView()
		frame := slices.Clone(view.AsSlice())
		view.Release()
		packet.DecRef()
		forward(frame)
	}
}

func (s *hostStack) close() {
	s.link.Close()
	s.Close()
	s.Wait()
}

func fullAddress(a netip.AddrPort) tcpip.FullAddress {
	return tcpip.FullAddress{NIC: nic, Addr: a.Addr().Unmap(), Port: a.Port()}
}

var errNotIPv4 = errors.New("not an IPv4 address")
