package network

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"time"
)

// Proxy starts an HTTP proxy on the real host's loopback, and returns its URL. It connects to the machines by their
// names, addresses and entrances, and to nothing else.
func (n *Network) Proxy() (string, error) { return n.ProxyAt(0) }

// ProxyAt is [Network.Proxy] on a certain port.
func (n *Network) ProxyAt(port int) (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
	if err != nil {
		return "", fmt.Errorf("listen on the loopback: %w", err)
	}
	server := &http.Server{Handler: http.HandlerFunc(n.connect), ReadHeaderTimeout: time.Minute}
	n.run(func() { _ = server.Serve(listener) }) // it ends with the network
	return "http://" + listener.Addr().String(), n.track(server)
}

func (n *Network) connect(w http.ResponseWriter, r *http.Request) {
	dial, known := n.dialerFor(r.Host)
	if r.Method != http.MethodConnect || !known {
		http.Error(w, "this proxy only connects to the machines of the lab", http.StatusForbidden)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), dialTimeout)
	defer cancel()
	far, err := dial(ctx)
	if err != nil {
		reportSilence(w)
		return
	}
	defer n.release(far)
	near, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer n.release(near)
	if n.track(far) != nil || n.track(near) != nil {
		return
	}
	if _, err := io.CopyN(far, buffered, int64(buffered.Reader.Buffered())); err != nil {
		return
	}
	if _, err := io.WriteString(near, "HTTP/1.1 200 OK\r\n\r\n"); err == nil {
		splice(near, far)
	}
}

// dialerFor takes HOST:PORT of a machine or of an entrance. Vault's client sends even the latter to its proxy.
func (n *Network) dialerFor(destination string) (_ Dialer, known bool) {
	if dial, isEntrance := n.entrances.Load(destination); isEntrance {
		return dial.(Dialer), true
	}
	host, portText, _ := net.SplitHostPort(destination)
	port, err := strconv.ParseUint(portText, 10, 16)
	address, _ := netip.ParseAddr(host) // The zero value is in no network.
	if lease, isName := n.find(func(l *Lease) bool { return l.Host() == host }); isName {
		address = lease.Address
	}
	if _, isLeased := n.leaseAt(address); err != nil || !isLeased && !Machines.Contains(address) {
		return nil, false
	}
	to := netip.AddrPortFrom(address, uint16(port))
	return func(ctx context.Context) (net.Conn, error) { return n.DialMachine(ctx, to) }, true
}

// reportSilence writes its own status line, because clients show nothing else of the response.
func reportSilence(w http.ResponseWriter) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer conn.Close()
	_, _ = io.WriteString(conn, "HTTP/1.1 502 the lab's machine is off, or does not listen yet\r\nConnection: close\r\n\r\n")
}
