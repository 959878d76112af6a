package network

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
)

// MAC is an Ethernet address.
type MAC [6]byte

func (m MAC) String() string { return net.HardwareAddr(m[:]).String() }

func (m MAC) group() bool { return m[0]&1 != 0 } // broadcast and multicast

const (
	ethernetHeader = 14
	mtu            = 1500
	longestFrame   = ethernetHeader + mtu
	// queueLength is the number of frames buffered for a machine. Further ones are dropped, as by a real switch, so that a machine which does not
	// read stalls no other.
	queueLength = 1024
)

// ethernetSwitch forwards frames between cables and the host. It does not learn addresses, since each cable has that of its lease: a machine
// that sets another one receives broadcasts only.
type ethernetSwitch struct {
	host   MAC
	toHost func(frame []byte)

	mu     sync.RWMutex
	cables map[MAC]*Cable
	group  sync.WaitGroup
}

func newSwitch(host MAC, toHost func([]byte)) *ethernetSwitch {
	return &ethernetSwitch{host: host, toHost: toHost, cables: map[MAC]*Cable{}}
}

// Cable connects one machine.
type Cable struct {
	ethernet *ethernetSwitch
	mac      MAC
	conn     net.Conn
	out      chan []byte
	end      chan struct{}
	once     sync.Once
	cut      atomic.Bool
	tag      []byte // of the only VLAN that the cable carries; nil: frames have none
}

// Attach connects a machine by a stream of frames, each after its length as a big-endian uint32. It replaces an earlier cable of the same lease.
// The cable ends when either side closes the stream.
func (n *Network) Attach(l *Lease, conn net.Conn) *Cable {
	c := &Cable{ethernet: n.ethernet, mac: l.MAC, conn: conn, out: make(chan []byte, queueLength), end: make(chan struct{})}
	c.tag = n.tagOf(l)
	n.ethernet.mu.Lock()
	earlier := n.ethernet.cables[l.MAC]
	n.ethernet.cables[l.MAC] = c
	n.ethernet.group.Add(2)
	n.ethernet.mu.Unlock()
	if earlier != nil {
		earlier.Close()
	}
	go func() {
		defer n.ethernet.group.Done()
		defer c.Close()
		if err := c.receive(); err != nil && !errors.Is(err, net.ErrClosed) {
			n.log.Debug("network cable closed", "machine", l.Name, "error", err)
		}
	}()
	go func() {
		defer n.ethernet.group.Done()
		defer c.Close()
		c.send()
	}()
	return c
}

// Cut drops every frame from now on, in both directions. The machine still detects a carrier, as when a remote switch fails.
func (c *Cable) Cut() { c.cut.Store(true) }

// Heal ends a cut.
func (c *Cable) Heal() { c.cut.Store(false) }

// IsCut reports whether the cable is cut.
func (c *Cable) IsCut() bool { return c.cut.Load() }

// Close disconnects the machine.
func (c *Cable) Close() error {
	c.once.Do(func() {
		c.ethernet.mu.Lock()
		if c.ethernet.cables[c.mac] == c {
			delete(c.ethernet.cables, c.mac)
		}
		c.ethernet.mu.Unlock()
		close(c.end)
		c.conn.Close()
	})
	return nil
}

// receive forwards frames from the machine until the stream ends.
func (c *Cable) receive() error {
	for reader := bufio.NewReaderSize(c.conn, 64<<10); ; {
		frame, err := readFrame(reader)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if frame = c.untagged(frame); frame != nil && !c.cut.Load() {
			c.ethernet.forward(c.mac, frame)
		}
	}
}

func readFrame(r io.Reader) ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(length[:])
	if size < ethernetHeader || size > longestFrame+tagLength {
		return nil, fmt.Errorf("frame of %d bytes, want %d to %d", size, ethernetHeader, longestFrame+tagLength)
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(r, frame); err != nil {
		return nil, fmt.Errorf("truncated frame: %w", err)
	}
	return frame, nil
}

// send writes queued frames to the machine.
func (c *Cable) send() {
	for {
		select {
		case <-c.end:
			return
		case frame := <-c.out:
			frame = c.tagged(frame)
			// One write, so that a partial frame means a broken stream.
			if _, err := c.conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)); err != nil {
				return
			}
		}
	}
}

// forward delivers a frame to its destination. The frame may not be modified afterwards.
func (w *ethernetSwitch) forward(from MAC, frame []byte) {
	to := MAC(frame[:6])
	if from != w.host && (to == w.host || to.group()) {
		w.toHost(frame)
	}
	w.mu.RLock()
	defer w.mu.RUnlock()
	if !to.group() {
		if c := w.cables[to]; c != nil {
			c.enqueue(frame)
		}
		return
	}
	for mac, c := range w.cables {
		if mac != from {
			c.enqueue(frame)
		}
	}
}

func (w *ethernetSwitch) isConnected(mac MAC) bool {
	w.mu.RLock()
	defer w.mu.RUnlock()
	cable := w.cables[mac]
	return cable != nil && !cable.IsCut()
}

func (w *ethernetSwitch) fromHost(frame []byte) { w.forward(w.host, frame) }

func (c *Cable) enqueue(frame []byte) {
	if c.cut.Load() {
		return
	}
	select {
	case c.out <- frame:
	default:
	}
}

func (w *ethernetSwitch) close() {
	w.mu.RLock()
	cables := slices.Collect(maps.Values(w.cables))
	w.mu.RUnlock()
	for _, c := range cables {
		c.Close()
	}
	w.group.Wait()
}
