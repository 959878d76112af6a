//go:build boot

package boot

import (
	"crypto/tls"
	"net/http"
	"net/netip"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// serve offers an HTTPS service on the lab's host.
func serve(t *testing.T, segment *network.Network, authority *imagelab.Authority, handler http.Handler) {
	t.Helper()
	cert, key, err := authority.IssueFor("host.lab", network.Host)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	listener, err := segment.Listen(netip.AddrPortFrom(network.Host, 8443))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: handler, TLSConfig: &tls.Config{Certificates: []tls.Certificate{pair}}, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = server.ServeTLS(listener, "", "") }()
	t.Cleanup(func() { server.Close() })
}

func newSegment(t testing.TB) (*network.Network, *network.Lease) {
	t.Helper()
	segment, err := network.New(testLog())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { segment.Close() })
	lease, err := segment.Lease(qemu.DefaultName, imagelab.PortAPI)
	if err != nil {
		t.Fatal(err)
	}
	return segment, lease
}
