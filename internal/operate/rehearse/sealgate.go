package rehearse

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

// sealGate is the only way out of an isolated server's network. No list could name all hosts that a cloud's seal needs for
// its login and its key. So the gate notes where a standby connects, and once it is locked, admits only those addresses.
type sealGate struct {
	mu       sync.Mutex
	isLocked bool
	ofSeal   map[string]bool // by HOST:PORT
}

const (
	proxyAddress   = "127.0.0.3:3128" // in the isolated network
	connectTimeout = 30 * time.Second
)

func withProxy(environment []string) []string {
	return append(variables.WithoutProxies(environment), "HTTP_PROXY=http://"+proxyAddress, "HTTPS_PROXY=http://"+proxyAddress)
}

func (g *sealGate) lock() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.isLocked = true
}

func (g *sealGate) admits(address string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.ofSeal == nil {
		g.ofSeal = map[string]bool{}
	}
	if !g.isLocked {
		g.ofSeal[address] = true
	}
	return g.ofSeal[address]
}

// services returns a proxy, and a relay for each of the seal's values that is an address which the server reaches without one.
func (g *sealGate) services(values []string) map[string]func(net.Listener) {
	services := map[string]func(net.Listener){
		proxyAddress: func(l net.Listener) { _ = (&http.Server{Handler: g, ReadHeaderTimeout: connectTimeout}).Serve(l) },
	}
	for _, value := range values {
		if address, isDirect := directAddress(value); isDirect {
			services[address] = func(l net.Listener) { relay(l, func() (net.Conn, error) { return g.dial(address) }) }
		}
	}
	return services
}

// directAddress recognises HOST:PORT, as KMIP has, and a URL on loopback.
func directAddress(value string) (address string, isDirect bool) {
	if u, err := url.Parse(value); err == nil && (u.Scheme == "http" || u.Scheme == "https") {
		ip, _ := netip.ParseAddr(u.Hostname())
		return addressOf(u), ip.IsLoopback() || u.Hostname() == "localhost"
	}
	host, port, err := net.SplitHostPort(value)
	if err != nil || host == "" {
		return "", false
	}
	_, err = strconv.ParseUint(port, 10, 16)
	return value, err == nil
}

func addressOf(u *url.URL) string {
	if u.Scheme == "http" {
		return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "80"))
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443"))
}

func (g *sealGate) dial(address string) (net.Conn, error) {
	if !g.admits(address) {
		return nil, errNotSeal
	}
	return net.DialTimeout("tcp", address, connectTimeout)
}

var errNotSeal = errors.New("a restore test reaches only its seal")

// ServeHTTP is an HTTP proxy, which uses this computer's own proxy in turn.
func (g *sealGate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	address := addressOf(r.URL)
	if !g.admits(address) {
		http.Error(w, errNotSeal.Error(), http.StatusForbidden)
		return
	}
	if r.Method != http.MethodConnect {
		plain := httputil.ReverseProxy{
			Rewrite:   func(*httputil.ProxyRequest) {},
			Transport: proxy.FromEnvironment(&http.Transport{DisableKeepAlives: true}),
			ErrorLog:  log.New(io.Discard, "", 0), // The server reports the failure.
		}
		plain.ServeHTTP(w, r)
		return
	}
	outside, err := tunnel(r.Context(), address)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	inside, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		outside.Close()
		return
	}
	fmt.Fprint(inside, "HTTP/1.1 200 OK\r\n\r\n")
	splice(inside, outside)
}

// tunnel connects to a TLS server as the temporary server would without the isolation.
func tunnel(ctx context.Context, address string) (net.Conn, error) {
	dialer := &net.Dialer{Timeout: connectTimeout}
	through, err := proxy.FromEnvironmentFor(&url.URL{Scheme: "https", Host: address})
	if err != nil {
		return nil, err
	}
	if through == nil {
		return dialer.DialContext(ctx, "tcp", address)
	}
	conn, err := dialer.DialContext(ctx, "tcp", addressOf(through))
	if err != nil {
		return nil, err
	}
	if through.Scheme == "https" {
		conn = tls.Client(conn, &tls.Config{ServerName: through.Hostname()})
	}
	_ = conn.SetDeadline(time.Now().Add(connectTimeout))
	if err := proxy.Tunnel(ctx, conn, through, address); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, conn.SetDeadline(time.Time{})
}
