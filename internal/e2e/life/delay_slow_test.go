//go:build slow

package life

import (
	"encoding/binary"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// delayRaft holds back what a machine sends to the Raft ports of the others, so that a test can act between two commits.
// It needs no netem in the kernel. unplug discards what is on its way.
func (c *containers) delayRaft(machine string, by time.Duration) (unplug func()) {
	c.world.Shell(`ip link add delayed type veth peer name delayed-port && ip link set delayed-port master switch up && ip link set delayed arp off up`)
	near, far := packetSocket(machine), packetSocket("delayed")
	var unplugged atomic.Bool
	send := func(socket int, frame []byte) {
		if !unplugged.Load() {
			_, _ = unix.Write(socket, frame) // TCP repeats what is lost.
		}
	}
	go eachFrame(far, func(frame []byte) { send(near, frame) })
	go eachFrame(near, func(frame []byte) {
		if !isForRaft(frame) {
			send(far, frame)
			return
		}
		time.AfterFunc(by, func() { send(far, frame) })
	})
	c.world.Shell(`ip link set $1 nomaster arp off`, machine)
	return func() { unplugged.Store(true) }
}

// reconnect undoes [containers.delayRaft], for the next machine that gets this address.
func (c *containers) reconnect(machine string) {
	c.world.Shell(`ip link set $1 master switch arp on`, machine)
}

func isForRaft(frame []byte) bool {
	const virtio, ethernet, ipv4, sourcePort = 10, 14, 20, 2
	const at = virtio + ethernet + ipv4 + sourcePort
	return len(frame) >= at+2 && binary.BigEndian.Uint16(frame[at:]) == 8201
}

func packetSocket(link string) int {
	everything := binary.BigEndian.Uint16(binary.NativeEndian.AppendUint16(nil, unix.ETH_P_ALL))
	socket := must.Get(unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, 0))
	for _, option := range []int{unix.PACKET_VNET_HDR, unix.PACKET_IGNORE_OUTGOING} {
		must.Do(unix.SetsockoptInt(socket, unix.SOL_PACKET, option, 1))
	}
	must.Do(unix.Bind(socket, &unix.SockaddrLinklayer{Protocol: everything, Ifindex: must.Get(net.InterfaceByName(link)).Index}))
	return socket
}

// eachFrame returns when the link goes down.
func eachFrame(socket int, handle func([]byte)) {
	buffer := make([]byte, 128<<10)
	for {
		n, err := unix.Read(socket, buffer)
		if err == unix.EINTR {
			continue
		}
		if err != nil {
			return
		}
		handle(slices.Clone(buffer[:n]))
	}
}
