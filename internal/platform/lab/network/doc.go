// Package network is an Ethernet segment inside one process: no root, no bridge, no route to anywhere else.
//
// Machines are connected by a stream of frames, the protocol of QEMU's `-netdev stream`. One virtual host on the segment provides DHCP, DNS and
// NTP, and forwards connections: [Network.Forward] from the loopback of the real host to a machine, [Network.Expose] and [Network.ExposeWhen]
// from the segment to services of the real host. Packets to any other destination are dropped.
//
// [Network.Plug] makes a network namespace of the real host a member of the segment.
//
// Each machine can be disconnected and reconnected at any time ([Cable.Cut], [Cable.Heal]).
//
// The TCP/IP stack is gVisor's. containers/gvisor-tap-vsock, which is built on it too, does not serve: it routes every connection of a guest to
// the outside, sends unknown names to the real host's resolver, has no SRV records and no NTP, and one machine that does not read stalls the
// others.
package network
