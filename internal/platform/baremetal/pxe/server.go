package pxe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/insomniacslk/dhcp/dhcpv4"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Config describes a proxy DHCP server and its TFTP server.
type Config struct {
	Interface string     // the only one on which requests are received
	Address   netip.Addr // is used if the interface has several IPv4 addresses
	// Boot is called for each request, also concurrently. A machine for which it returns false gets no answer.
	Boot  func(net.HardwareAddr) (Boot, bool)
	Files fs.FS // any host on the interface's network can read them
	Log   *slog.Logger
}

// Server is a running proxy DHCP server with its TFTP server.
type Server struct {
	stop    context.CancelFunc
	serving sync.WaitGroup
}

// Listen starts the servers on the UDP ports 67, 4011 and 69.
func Listen(c Config) (_ *Server, err error) {
	if c.Address, err = chooseAddress(c.Interface, c.Address); err != nil {
		return nil, err
	}
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	var conns []net.PacketConn
	for _, at := range []netip.AddrPort{
		netip.AddrPortFrom(netip.IPv4Unspecified(), dhcpv4.ServerPort), // receives broadcasts
		netip.AddrPortFrom(c.Address, bootServerPort),
		netip.AddrPortFrom(c.Address, TFTPPort),
	} {
		conn, err := listen(c.Interface, at)
		if err != nil {
			for _, conn := range conns {
				conn.Close()
			}
			return nil, explain(fmt.Errorf("listen on UDP port %d of %s: %w", at.Port(), c.Interface, err))
		}
		conns = append(conns, conn)
	}
	ctx, stop := context.WithCancel(context.Background())
	s := &Server{stop: stop}
	for i, port := range []int{dhcpv4.ServerPort, bootServerPort} {
		s.serving.Go(func() { c.serveProxy(conns[i], port) })
		s.serving.Go(func() { <-ctx.Done(); conns[i].Close() })
	}
	files := TFTP{Files: c.Files, Log: c.Log,
		Listen: func() (net.PacketConn, error) { return listen(c.Interface, netip.AddrPortFrom(c.Address, 0)) }}
	s.serving.Go(func() { files.Serve(ctx, conns[2]) })
	return s, nil
}

// Close ends the servers and their transfers.
func (s *Server) Close() error {
	s.stop()
	s.serving.Wait()
	return nil
}

func explain(err error) error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return hints.With(err, "run the command as root, or give it the capability CAP_NET_BIND_SERVICE")
	case errors.Is(err, syscall.EADDRINUSE):
		return hints.With(err, "another DHCP or TFTP server runs on this host, as `ss -ulpn` shows; "+
			"stop it, or run the command on another host of the machines' network")
	}
	return err
}

func chooseAddress(name string, wanted netip.Addr) (netip.Addr, error) {
	all, err := net.Interfaces()
	if err != nil {
		return wanted, fmt.Errorf("list the network interfaces: %w", err)
	}
	i := slices.IndexFunc(all, func(i net.Interface) bool { return i.Name == name })
	if i < 0 {
		var names []string
		for _, other := range all {
			names = append(names, other.Name)
		}
		return wanted, hints.With(fmt.Errorf("this host has no network interface %q", name),
			"name the interface on the machines' network, one of: "+strings.Join(names, ", "))
	}
	if all[i].Flags&net.FlagUp == 0 {
		return wanted, hints.With(fmt.Errorf("the network interface %s is down", name), "ip link set "+name+" up")
	}
	assigned, err := all[i].Addrs()
	if err != nil {
		return wanted, fmt.Errorf("list the addresses of %s: %w", name, err)
	}
	var addresses []netip.Addr
	for _, a := range assigned {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil && prefix.Addr().Is4() {
			addresses = append(addresses, prefix.Addr())
		}
	}
	switch {
	case len(addresses) == 0:
		return wanted, hints.With(fmt.Errorf("the network interface %s has no IPv4 address", name),
			"give it an address that the machines can reach")
	case slices.Contains(addresses, wanted):
		return wanted, nil
	case len(addresses) == 1:
		return addresses[0], nil
	}
	return wanted, hints.With(fmt.Errorf("the network interface %s has the IPv4 addresses %v", name, addresses),
		"set listen in the block boot_server to the one of them that the machines can reach")
}
