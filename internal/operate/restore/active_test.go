package restore

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault"
)

// network connects addresses to servers on loopback. An address with several servers is a load balancer, which takes them in turn.
type network struct {
	t      *testing.T
	ca     *certtest.CA
	routes map[string][]string
	turn   atomic.Int32
}

func newNetwork(t *testing.T) *network {
	return &network{t: t, ca: certtest.NewCA(t, certtest.Today()), routes: map[string][]string{}}
}

// serve starts a server whose certificate has one name, and adds it to some addresses.
func (n *network) serve(name string, handler http.HandlerFunc, addresses ...string) {
	pair, err := tls.X509KeyPair(n.ca.Issue(certtest.Today(), name))
	must.NoError(n.t, err)
	s := httptest.NewUnstartedServer(handler)
	s.TLS, s.Config.ErrorLog = &tls.Config{Certificates: []tls.Certificate{pair}}, log.New(io.Discard, "", 0)
	s.StartTLS()
	n.t.Cleanup(s.Close)
	for _, address := range addresses {
		n.routes[address] = append(n.routes[address], s.Listener.Addr().String())
	}
}

const balancer = clusterName + ":8200"

func (n *network) finder() *vaultclient.Finder {
	cas := x509.NewCertPool()
	cas.AppendCertsFromPEM(n.ca.PEM)
	f, err := vaultclient.NewFinder("https://"+balancer, &http.Transport{TLSClientConfig: &tls.Config{RootCAs: cas},
		DialContext: func(ctx context.Context, kind, address string) (net.Conn, error) {
			to := n.routes[address]
			if len(to) == 0 {
				return nil, errors.New("no route")
			}
			return new(net.Dialer).DialContext(ctx, kind, to[int(n.turn.Add(1)-1)%len(to)])
		}})
	must.NoError(n.t, err)
	return f
}

// member responds as a node of a cluster whose active node is node-1.
func member(h vault.Health) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/v1/sys/health":
			_ = json.NewEncoder(w).Encode(h)
		case "/v1/sys/leader":
			fmt.Fprint(w, `{"leader_address":"https://node-1:8200"}`)
		case "/v1/sys/storage/raft/configuration":
			fmt.Fprint(w, `{"data":{"config":{"servers":[{"node_id":"one","address":"node-1:8201","leader":true},{"node_id":"two","address":"node-2:8201"}]}}}`)
		}
	}
}

var (
	leads   = member(vault.Health{Initialized: true, ClusterID: "ours"})
	follows = member(vault.Health{Initialized: true, Standby: true, ClusterID: "ours"})
)

func TestFindsTheActiveNode(t *testing.T) {
	const direct = "node-1:8200"
	isSealed := member(vault.Health{Initialized: true, Sealed: true, Standby: true})
	foreign := member(vault.Health{Initialized: true, ClusterID: "theirs"})
	for name, c := range map[string]struct {
		set  func(*network)
		want string // the address, or a part of the error
	}{
		"by its own name": {func(n *network) {
			n.serve(clusterName, follows, balancer)
			n.serve("node-1", leads, direct)
		}, "https://" + direct},
		"with a shared certificate": {func(n *network) {
			n.serve(clusterName, follows, balancer)
			n.serve(clusterName, leads, direct)
		}, "https://" + direct},
		"through the balancer alone": {func(n *network) {
			for _, h := range []http.HandlerFunc{follows, isSealed, foreign, follows, leads} {
				n.serve(clusterName, h, balancer)
			}
		}, "https://" + balancer},
		"not with a stranger's certificate": {func(n *network) {
			n.serve(clusterName, follows, balancer)
			n.serve("stranger", leads, direct)
		}, "certificate is valid for stranger"},
		"not in another cluster": {func(n *network) {
			n.serve(clusterName, follows, balancer)
			n.serve("node-1", foreign, direct)
		}, "belongs to the cluster theirs"},
		"only standbys":   {func(n *network) { n.serve(clusterName, follows, balancer) }, "only standbys respond"},
		"not initialised": {func(n *network) { n.serve(clusterName, member(vault.Health{Sealed: true}), balancer) }, "vault operator init"},
		"nobody":          {func(*network) {}, "cannot reach"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t)
			c.set(n)
			s, err := n.finder().Find(t.Context(), "ours")
			if !strings.HasPrefix(c.want, "https://") {
				fails(t, err, c.want)
				return
			}
			must.NoError(t, err)
			defer s.Close()
			// The next request stays with that node.
			if h, err := s.Health(t.Context()); err != nil || h.Standby || h.ClusterID != "ours" || s.Address != c.want {
				t.Errorf("%s: %+v, %v", s.Address, h, err)
			}
		})
	}
}
