//go:build boot && slow

package boot

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// pki is a server from which nodes fetch their TLS material.
type pki struct {
	mu        sync.Mutex
	cert, key []byte
	asked     int
}

func (p *pki) offer(cert, key []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cert, p.key, p.asked = cert, key, 0
}

func (p *pki) times() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.asked
}

func (p *pki) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch r.URL.Path {
	case "/node.pem":
		p.asked++
		_, _ = w.Write(p.cert)
	case "/node.key":
		_, _ = w.Write(p.key)
	default:
		http.NotFound(w, r)
	}
}

// fastRenewal has a node look for a new certificate every five seconds.
var fastRenewal = overlay.File(unitDir+"hostcheck-renew.timer.d/99-fast.conf",
	"[Timer]\nOnActiveSec=\nOnUnitInactiveSec=\nOnActiveSec=5\nOnUnitInactiveSec=5\nRandomizedDelaySec=0\nAccuracySec=1\n")

// renewable boots a node whose certificate lies behind a URL. What it returns changes the certificate there: server and agent show the new
// one without a restart, and one that is not good is left where it is.
func renewable(t *testing.T, disk *qemu.Disk) (booted *imagelab.Node, renew func()) {
	t.Helper()
	segment, err := network.New(testLog())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { segment.Close() })
	authority := newAuthority(t)
	lease, err := segment.Lease("node-1", imagelab.PortAPI)
	if err != nil {
		t.Fatal(err)
	}
	identity := imagelab.IdentityOf(lease, imagelab.Services{}, `
tls {
  cert = "https://host.lab:8443/node.pem"
  key  = "https://host.lab:8443/node.key"
}
`)
	issue := func(name string) (cert, key []byte) {
		t.Helper()
		cert, key, err := authority.IssueFor(name, lease.Address)
		if err != nil {
			t.Fatal(err)
		}
		return cert, key
	}
	server := &pki{}
	server.offer(issue(lease.Host()))
	serve(t, segment, authority, server)

	booted = startAs(t, authority, qemu.Config{
		Disk: disk, UUID: qemu.NewUUID(), Network: segment,
		Credentials: []qemu.Credential{
			{Name: node.CredentialConfig, Value: reference.NewSecret([]byte(identity.Config()))},
			{Name: node.CredentialCA, Value: reference.NewSecret(authority.CA())},
		},
	})
	return booted, func() {
		first := shown(t, booted)
		server.offer(issue(lease.Host()))
		var second [2]string
		await(t, booted, "the renewed certificate", func() bool {
			second = shown(t, booted)
			return second[0] != first[0] && second[1] != first[1]
		})
		if second[0] != second[1] {
			t.Errorf("server and agent show different certificates: %v", second)
		}

		server.offer(issue("other.lab"))
		await(t, booted, "two more runs of the timer", func() bool { return server.times() > 2 })
		if third := shown(t, booted); third != second {
			t.Errorf("a certificate for another name was taken: %v, was %v", third, second)
		}
	}
}

// shown gives the numbers of the certificates that the server and the agent show.
func shown(t *testing.T, node *imagelab.Node) (serials [2]string) {
	t.Helper()
	for i, port := range []int{imagelab.PortAPI, imagelab.PortTelemetry} {
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		conn, err := (&tls.Dialer{NetDialer: &net.Dialer{}, Config: node.Trust()}).DialContext(ctx, "tcp", node.Address(port))
		cancel()
		if err != nil {
			serials[i] = fmt.Sprint(err)
			continue
		}
		serials[i] = conn.(*tls.Conn).ConnectionState().PeerCertificates[0].SerialNumber.String()
		conn.Close()
	}
	return serials
}

func await(t *testing.T, node *imagelab.Node, what string, done func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), refusalTimeout)
	defer cancel()
	for !done() {
		select {
		case <-ctx.Done():
			t.Fatal(node.WithConsole(fmt.Errorf("waiting for %s: %w", what, ctx.Err())))
		case <-node.Done():
			t.Fatal(node.WithConsole(qemu.ErrStopped))
		case <-time.After(pollInterval):
		}
	}
}
