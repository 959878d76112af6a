package unmanaged

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// listenerBlock is one listener "tcp" of the configuration.
type listenerBlock struct {
	index int // among these blocks
	*config.Block
}

// listenerBlocks returns the TCP listeners that the server opens when it starts the next time.
func (s *Server) listenerBlocks() []*listenerBlock {
	if s.Config == nil || s.Config.Settings == nil {
		return nil
	}
	var out []*listenerBlock
	for _, b := range s.Config.Settings.Blocks {
		if b.Name() == "listener.tcp" {
			out = append(out, &listenerBlock{len(out), b})
		}
	}
	return out
}

// setting returns a setting of the block, or "" if it is not set or the block is nil.
func (b *listenerBlock) setting(name string) string {
	if b == nil {
		return ""
	}
	values := b.Texts(name)
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1]
}

// address returns the address as it is written. It may contain a host name or a template.
func (b *listenerBlock) address() string {
	return cmp.Or(b.setting("address"), "127.0.0.1:8200")
}

// How well a block's address fits a socket.
const (
	fitsNot = iota
	fitsPerhaps
	fitsExactly
)

// fit compares the block with a socket. Only the server knows what a host name or a template stood for.
func (b *listenerBlock) fit(socket netip.AddrPort) int {
	name, port := splitAddress(b.address())
	ip, err := netip.ParseAddr(name)
	switch {
	case port != 0 && port != socket.Port():
		return fitsNot
	case name == "" || err == nil && ip.IsUnspecified():
		if !socket.Addr().IsUnspecified() {
			return fitsNot
		}
	case err != nil:
		return fitsPerhaps
	case ip.Unmap().WithZone("") != socket.Addr():
		return fitsNot
	}
	return fitsExactly
}

// splitAddress returns the host and the port of an address. The port is 0 if it is missing or part of a template.
func splitAddress(address string) (name string, port uint16) {
	at := strings.LastIndexByte(address, ':')
	number, err := strconv.ParseUint(address[at+1:], 10, 16)
	if at < 0 || err != nil {
		return strings.Trim(address, "[]"), 0
	}
	return strings.Trim(address[:at], "[]"), uint16(number)
}

// listener is a socket on which a running server accepts clients.
type listener struct {
	name    string         // for reports: the address to which the socket is bound
	address string         // at which hostcheck reached it, in the server's network namespace
	block   *listenerBlock // nil if the configuration has none that certainly belongs to the socket
	seen    host.TLSListener
	err     error // why seen says nothing
}

// openListeners are the listeners of a running server.
type openListeners struct {
	all   []listener
	ports []uint16 // of all its sockets, also those for the cluster
	err   error    // why there may be more listeners
}

// openListeners probes the sockets of a running server. The configuration only helps to explain them, because a reload
// neither opens nor closes a listener, so that the files can be ahead of the process for months.
func (s *Server) openListeners(ctx context.Context, h host.Host) openListeners {
	return host.Derive(h, fmt.Sprintf("listeners of %d", s.PID), func(h host.Host) openListeners {
		sockets, err := s.sockets(h)
		if err != nil {
			return s.assumedListeners(ctx, h, err)
		}
		var out openListeners
		blocks := matchBlocks(s.listenerBlocks(), sockets)
		for _, socket := range sockets {
			out.ports = append(out.ports, socket.Port())
			l := s.probe(ctx, h, socket, blocks[socket])
			// The cluster's port presents a certificate only to members, which name a protocol of their own.
			if cluster := l.err == nil && l.seen.SpeaksTLS() && l.seen.Certificate == nil; !cluster || l.block != nil {
				out.all = append(out.all, l)
			}
		}
		if len(out.all) == 0 && len(s.listenerBlocks()) > 0 {
			out.err = errors.New("the server has not opened the listeners of its configuration")
		}
		return out
	})
}

// assumedListeners probes the addresses in the configuration, for a server whose sockets could not be read.
func (s *Server) assumedListeners(ctx context.Context, h host.Host, why error) openListeners {
	var out openListeners
	// A process that has ended has no sockets, and its probes then fail.
	if !isAbsent(why) || s.Config == nil || s.Config.Settings == nil {
		out.err = why
	}
	for _, b := range s.listenerBlocks() {
		name, port := splitAddress(b.address())
		if ip, err := netip.ParseAddr(name); name == "" || err == nil && ip.IsUnspecified() {
			name = "127.0.0.1"
		}
		address := net.JoinHostPort(name, strconv.Itoa(int(cmp.Or(port, 8200))))
		l := listener{name: address, address: address, block: b}
		l.seen, l.err = s.ask(ctx, h, l, 0)
		out.all = append(out.all, l)
	}
	return out
}

// matchBlocks finds the block of each socket. It pairs them only if neither fits anything else as well.
func matchBlocks(blocks []*listenerBlock, sockets []netip.AddrPort) map[netip.AddrPort]*listenerBlock {
	out := map[netip.AddrPort]*listenerBlock{}
	for _, fit := range []int{fitsExactly, fitsPerhaps} {
		fitting := map[netip.AddrPort][]*listenerBlock{}
		uses := map[*listenerBlock]int{}
		for _, socket := range sockets {
			for _, b := range blocks {
				if out[socket] == nil && b.fit(socket) == fit {
					fitting[socket] = append(fitting[socket], b)
					uses[b]++
				}
			}
		}
		for socket, found := range fitting {
			if len(found) == 1 && uses[found[0]] == 1 {
				out[socket] = found[0]
			}
		}
	}
	return out
}

// maxAddressesTried limits the host's addresses at which a listener that hangs up is tried again.
const maxAddressesTried = 3

// probe makes handshakes with a socket.
func (s *Server) probe(ctx context.Context, h host.Host, socket netip.AddrPort, block *listenerBlock) listener {
	l := listener{name: socket.String(), block: block}
	addresses := []netip.Addr{socket.Addr()}
	if ip := socket.Addr(); !ip.IsLoopback() {
		own, err := ownAddresses(h, s.PID)
		switch {
		case ip.IsUnspecified():
			// With the PROXY protocol the listener may admit the host's network, but not loopback.
			own = slices.DeleteFunc(own, netip.Addr.Is6)
			addresses = append([]netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1})}, own[:min(len(own), maxAddressesTried)]...)
		case err == nil && !slices.Contains(own, ip):
			// A connection would go to the machine that holds this virtual address now.
			l.err = fmt.Errorf("%s is not an address of this host at the moment", ip)
			return l
		}
	}
	for i, ip := range addresses {
		try := l
		try.address = netip.AddrPortFrom(ip, socket.Port()).String()
		try.seen, try.err = s.ask(ctx, h, try, s.foreignNetwork(h))
		if i == 0 || try.err == nil {
			l = try
		}
		if !errors.Is(try.err, errHungUp) {
			break
		}
	}
	return l
}

var errHungUp = errors.New("the listener closes connections from this host without an answer")

// ask makes the handshakes. A listener that answers neither with TLS nor without it gives errHungUp.
func (s *Server) ask(ctx context.Context, h host.Host, l listener, networkOf int) (host.TLSListener, error) {
	if s.turnsAway(l) {
		return host.TLSListener{}, errNotAProxy
	}
	seen, err := h.TLSListener(ctx, host.InNetworkOf(networkOf, l.address), "")
	if err != nil || seen.HungUp == "" || seen.Plaintext != 0 || seen.SpeaksTLS() {
		return seen, err
	}
	return seen, errHungUp
}

// listeners calls f for each listener of a running server that has answered, and records what could not be seen.
func (r *run) listeners(f func(*Server, listener)) {
	r.running(func(s *Server) {
		open := s.openListeners(r.ctx, r.Host)
		if open.err != nil {
			r.unknown(fmt.Sprintf("/proc/%d/fd", s.PID), "the sockets on which the server listens", open.err)
		} else if len(open.all) == 0 {
			r.moot("listener", "no TCP listener")
		}
		for _, l := range open.all {
			if l.err != nil {
				r.unknown("TLS handshake with "+l.name, "a response", l.err)
				continue
			}
			f(s, l)
		}
	})
}

// ports are those that a server opens when it starts the next time, for clients and for the members of its cluster.
func (s *Server) ports() []uint16 {
	if s.Config == nil || s.Config.Settings == nil {
		return []uint16{8200, 8201}
	}
	var out []uint16
	for _, b := range s.listenerBlocks() {
		_, port := splitAddress(b.address())
		_, cluster := splitAddress(b.setting("cluster_address"))
		if cluster == 0 && port != 0 {
			cluster = port + 1
		}
		out = append(out, port, cluster)
	}
	return sortedPorts(out)
}

// serverPorts are the ports that the servers have open now, or open when they are restarted or unsealed.
func (r *run) serverPorts() []uint16 {
	var out []uint16
	for _, s := range r.servers {
		out = append(out, s.ports()...)
		if s.PID != 0 {
			out = append(out, s.openListeners(r.ctx, r.Host).ports...)
		}
	}
	return sortedPorts(out)
}

// sortedPorts sorts ports in place, and removes repetitions and the port 0.
func sortedPorts(ports []uint16) []uint16 {
	slices.Sort(ports)
	return slices.DeleteFunc(slices.Compact(ports), func(port uint16) bool { return port == 0 })
}
