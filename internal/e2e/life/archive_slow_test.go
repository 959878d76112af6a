//go:build boot && slow

package life

import (
	"context"
	"net"
	"net/http"
	"net/http/httputil"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The rack's network namespace has no route to the outside. Its bakes get their packages through an HTTP proxy, whose
// halves are joined by a socket file.

const archiveVariable = "STRONGROOM_LIFE_ARCHIVE"

var archiveHosts = []string{"deb.debian.org", "security.debian.org", "snapshot.debian.org"}

// offerArchive starts the outer half, and returns the variable that leads the inner half to it.
func offerArchive(t *testing.T) string {
	socket := filepath.Join(t.TempDir(), "archive")
	relay(t, must.Get(net.Listen("unix", socket)), http.DefaultTransport)
	return archiveVariable + "=" + socket
}

// reachArchive starts the inner half, and returns its URL.
func reachArchive(t *testing.T) string {
	listener := must.Get(net.Listen("tcp", "127.0.0.1:0"))
	relay(t, listener, &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", os.Getenv(archiveVariable))
	}})
	return "http://" + listener.Addr().String()
}

func relay(t *testing.T, listener net.Listener, next http.RoundTripper) {
	proxy := &httputil.ReverseProxy{Transport: next, Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme = "http"
		r.Out.URL.Host = r.In.Host
	}}
	routes := http.NewServeMux()
	for _, host := range archiveHosts {
		routes.Handle("GET "+host+"/", proxy)
	}
	server := &http.Server{Handler: routes}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
}
