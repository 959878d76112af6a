// Package cloudtest has stand-ins for the clouds: metadata services and APIs that check requests as the providers'
// documentation describes them. They listen on loopback, and no client of theirs can reach another address.
package cloudtest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// metadata is the address of all three metadata services.
const metadata = "169.254.169.254:80"

// Network is the network of an instance, in which addresses lead to the test's servers.
type Network struct {
	t     testing.TB
	roots *x509.CertPool // trusted by the instance
	mu    sync.Mutex
	hosts map[string]string // "host:port" → address of the server
}

// NewNetwork returns a network without servers.
func NewNetwork(t testing.TB) *Network {
	t.Helper()
	return &Network{t: t, roots: x509.NewCertPool(), hosts: map[string]string{}}
}

// Serve adds an API at https://HOST, with a certificate that the instance trusts.
func (n *Network) Serve(host string, h http.Handler) {
	n.t.Helper()
	n.roots.AppendCertsFromPEM(n.ServeUntrusted(host, h))
}

// ServeUntrusted adds a server at https://HOST, and returns its self-signed certificate.
func (n *Network) ServeUntrusted(host string, h http.Handler) []byte {
	n.t.Helper()
	cert, key, _ := certtest.SelfSigned(n.t, time.Now().Add(-time.Hour), time.Now().Add(time.Hour), host)
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		n.t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(h)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	n.t.Cleanup(server.Close)
	n.at(host+":443", server)
	return cert
}

// Metadata adds the metadata service.
func (n *Network) Metadata(h http.Handler) {
	n.t.Helper()
	server := httptest.NewServer(h)
	n.t.Cleanup(server.Close)
	n.at(metadata, server)
}

func (n *Network) at(address string, server *httptest.Server) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.hosts[address] = server.Listener.Addr().String()
}

func (n *Network) dial(ctx context.Context, network, address string) (net.Conn, error) {
	n.mu.Lock()
	to, known := n.hosts[address]
	n.mu.Unlock()
	if !known {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	return (&net.Dialer{}).DialContext(ctx, network, to)
}

// Machine returns an instance of a platform in this network. Any other name gives a machine outside of the clouds.
func (n *Network) Machine(platform string) *cloud.Machine {
	n.t.Helper()
	root := n.t.TempDir()
	fields := map[string][2]string{
		"aws":   {"sys_vendor", "Amazon EC2"},
		"gcp":   {"product_name", "Google Compute Engine"},
		"azure": {"chassis_asset_tag", "7783-7084-3265-9085-8269-3286-77"},
	}
	if field, ok := fields[platform]; ok {
		path := filepath.Join(root, "sys/class/dmi/id", field[0])
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			n.t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(field[1]+"\n"), 0o600); err != nil {
			n.t.Fatal(err)
		}
	}
	return &cloud.Machine{
		Root: root, MetadataEgress: []netip.Prefix{netip.MustParsePrefix("169.254.169.254/32")},
		Fetcher: fetch.Fetcher{Dial: n.dial}, Log: slog.New(slog.DiscardHandler),
	}
}

// Instance returns such a machine with a client for the APIs.
func (n *Network) Instance(platform string) cloud.Instance {
	n.t.Helper()
	return cloud.Instance{Metadata: n.Machine(platform), HTTP: n.Client()}
}

// Client returns a client that reaches only the servers of this network.
func (n *Network) Client() *http.Client {
	return &http.Client{
		Transport: &http.Transport{
			DialContext: n.dial, TLSClientConfig: &tls.Config{RootCAs: n.roots, MinVersion: tls.VersionTLS12},
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
