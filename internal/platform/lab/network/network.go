package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// The addresses of the segment.
var (
	Subnet = netip.MustParsePrefix("10.0.2.0/24")
	// Gateway is the DHCP, DNS and NTP server. Forwarded connections come from it.
	Gateway = netip.MustParseAddr("10.0.2.2")
	// Host is the address of exposed services.
	Host = netip.MustParseAddr("10.0.2.3")
	// Machines is the address range for machines.
	Machines = netip.MustParsePrefix("10.0.2.64/26")
)

// Domain of all names on the segment.
const Domain = "lab"

// HostName is the name of [Host].
const HostName = "host." + Domain

// Service is the name of the SRV records that list the machines.
const Service = "_vault._tcp." + Domain

// Network is a segment. It lives until Close.
type Network struct {
	log      *slog.Logger
	stack    *hostStack
	ethernet *ethernetSwitch
	ctx      context.Context // ends with the network
	cancel   context.CancelFunc
	group    sync.WaitGroup
	// entrances contains the [Dialer] of each open entrance, by its address.
	entrances sync.Map

	mu      sync.Mutex
	leases  []*Lease
	closers map[io.Closer]struct{} // listeners and connections, closed by Close
	closed  bool
}

// Lease is the fixed DHCP lease of a machine, by its name.
type Lease struct {
	Name    string // host name, without Domain
	Address netip.Addr
	MAC     MAC
	Port    int // in its SRV record; 0: none
	// earlier are the addresses of the leases that it has replaced. A machine that runs may still have one of them.
	earlier []netip.Addr

	// Under the mutex of the network.
	options map[uint8][]byte // further DHCP options
	offset  time.Duration    // of the time that it gets by NTP
	boot    Boot             // for network boot
	trunk   Trunk            // zero: the machine is on an ordinary port
}

// New creates a segment with its services.
func New(log *slog.Logger) (*Network, error) {
	stack, err := newHostStack()
	if err != nil {
		return nil, err
	}
	n := &Network{log: log, stack: stack, closers: map[io.Closer]struct{}{}}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.ethernet = newSwitch(hostMAC, stack.inject)
	n.run(func() { stack.send(n.ctx, n.ethernet.fromHost) })
	for _, serve := range []func() error{n.serveDHCP, n.serveDNS, n.serveTime} {
		if err := serve(); err != nil {
			n.Close()
			return nil, err
		}
	}
	return n, nil
}

// Lease returns the lease of a machine, which the first call creates. A port other than 0 adds the machine to the SRV records.
func (n *Network) Lease(name string, port int) (*Lease, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range n.leases {
		if l.Name == name {
			l.Port = cmp.Or(port, l.Port)
			return l, nil
		}
	}
	address := Machines.Addr().Next()
	for range n.leases {
		address = address.Next()
	}
	if !Machines.Contains(address.Next()) {
		return nil, fmt.Errorf("lease an address for %s: all %d are in use", name, len(n.leases))
	}
	b := address.As4()
	l := &Lease{Name: name, Address: address, MAC: MAC{0x52, 0x54, 0x00, b[1], b[2], b[3]}, Port: port, options: map[uint8][]byte{}}
	n.leases = append(n.leases, l)
	return l, nil
}

// Reserve creates the lease of a machine whose addresses are given, in place of any earlier lease of that machine or that IP address.
// Either all machines of a segment have a reservation, or none.
func (n *Network) Reserve(name string, address netip.Addr, mac MAC) {
	n.mu.Lock()
	defer n.mu.Unlock()
	lease := &Lease{Name: name, Address: address, MAC: mac, options: map[uint8][]byte{}}
	for _, l := range n.leases {
		if l.Name == name {
			lease.earlier = append(slices.Clone(l.earlier), l.Address)
		}
	}
	n.leases = slices.DeleteFunc(n.leases, func(l *Lease) bool { return l.Address == address || l.Name == name })
	n.leases = append(n.leases, lease)
}

// leaseAt returns the lease of the machine that may answer at an address.
func (n *Network) leaseAt(address netip.Addr) (Lease, bool) {
	if lease, found := n.find(func(l *Lease) bool { return l.Address == address }); found {
		return lease, true
	}
	return n.find(func(l *Lease) bool { return slices.Contains(l.earlier, address) })
}

// SetOption adds a DHCP option to a lease.
func (n *Network) SetOption(l *Lease, code uint8, value []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l.options[code] = value
}

// SetClock has the NTP server send one machine a time that is off by offset.
func (n *Network) SetClock(l *Lease, offset time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l.offset = offset
}

// find returns a copy of the first lease that matches.
func (n *Network) find(match func(*Lease) bool) (Lease, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if i := slices.IndexFunc(n.leases, match); i >= 0 {
		return *n.leases[i], true
	}
	return Lease{}, false
}

// run starts a goroutine that Close waits for.
func (n *Network) run(f func()) {
	n.group.Go(func() {
		f()
	})
}

var errClosed = errors.New("the network is closed")

// track has Close close c.
func (n *Network) track(c io.Closer) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		c.Close()
		return errClosed
	}
	n.closers[c] = struct{}{}
	return nil
}

// release closes c now.
func (n *Network) release(c io.Closer) error {
	n.mu.Lock()
	delete(n.closers, c)
	n.mu.Unlock()
	return c.Close()
}

// Close ends every connection, listener and cable of the segment.
func (n *Network) Close() error {
	n.mu.Lock()
	n.closed = true
	closers := n.closers
	n.closers = map[io.Closer]struct{}{}
	n.mu.Unlock()
	n.cancel()
	for c := range closers {
		c.Close()
	}
	n.ethernet.close()
	n.stack.close()
	n.group.Wait()
	return nil
}
