//go:build slow

package standalone

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"time"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

// neighbour is in the network of cluster_peers, and is no machine of the cluster.
const neighbour = world.Subnet + "99"

func (s *site) fromNeighbour(i int, own ...tls.Certificate) *vault.Client {
	config := s.asClient()
	config.Certificates = own
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(neighbour)}, Timeout: 2 * time.Second}
	return vault.Over(&http.Transport{TLSClientConfig: config, DialContext: dialer.DialContext}, "https://"+host(i)+":8200", time.Minute)
}

// abandonForeignCluster requires that no node serves or joins a cluster that no operator has vouched for.
func (s *site) abandonForeignCluster() {
	must.Get(exec.Command("ip", "address", "add", neighbour+"/24", "dev", "switch").CombinedOutput())
	s.awaitPage(0, "/healthz", http.StatusServiceUnavailable, cluster.ForeignReason)
	for i := range s.machines {
		if _, err := s.fromNeighbour(i).Health(s.t.Context()); err == nil {
			s.t.Errorf("a neighbour reaches %s before it is a member", host(i))
		}
	}
	s.awaitPage(1, "/healthz", http.StatusNotImplemented, "there is no cluster yet") // It sees the empty third node, and not the first.
	s.alice.does("node reset --yes --abandon --node " + host(0))
}

func (s *site) refuseKeysOfNodesFromANeighbour() {
	stolen := must.Get(tls.X509KeyPair(s.root.Issue(certtest.Today(), balancer)))
	for i := range s.machines {
		for _, role := range []string{roles.AgentRole, roles.SnapshotRole} {
			eventually.Succeeds(s.t, host(i)+" refuses a node's key from a neighbour", world.Patience, func() error {
				err := s.fromNeighbour(i, stolen).Write(s.t.Context(), "auth/cert/login", nil, map[string]string{"name": role}, nil)
				if vault.StatusCode(err) != http.StatusForbidden {
					return fmt.Errorf("the login as %s returns %v", role, err)
				}
				return nil
			})
		}
	}
	// These log in anew: at a standby's own server, at the active node, and for a snapshot.
	s.alice.does("node reset --yes --node " + host(2))
	s.awaitHealth()
	s.alice.does("snapshot take --yes")
}
