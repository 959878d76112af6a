//go:build slow

package standalone

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

const caFile = "/var/lib/hostcheck/ca.pem"

// adoptingBlock lacks the name of the load balancer, which the nodes must keep all the same.
const adoptingBlock = `tls {
  ca = "file:` + caFile + `"
  issuer "cluster" { names = ["eu.vault.example.net"] }
  fallback {}
}
`

// node.hcl has no bootstrap block and no hide_uninitialised, so the operator follows the manual's way by hand.
func TestClusterThatWasStartedByHand(t *testing.T) {
	s := newSite(t)
	if s == nil {
		return
	}
	s.alice.addContext("admin", 3)
	s.startWithCredentials()
	s.abandonForeignCluster()
	token := s.initialise()
	s.write("trusted.pem", string(s.root.PEM))
	root := s.alice.with("VAULT_ADDR=https://"+host(0)+":8200", "VAULT_CACERT=trusted.pem", "VAULT_TOKEN="+string(token))
	root.does(installRoles)
	s.awaitHealth()
	s.refuseKeysOfNodesFromANeighbour()

	starts := s.starts()
	s.adoptIssuer(root, token)
	s.changeCA(root)
	s.renewWhileSealed(token)
	s.requireStarts(starts)
}

const installRoles = "roles install --yes --ca ca/ca.pem --nodes " + balancer

func (s *site) configWithSeal() string {
	return fmt.Sprintf(configFormat, strconv.Quote(world.Hub), s.alice.key) + world.SealBlock
}

func (s *site) adoptIssuer(root *person, token []byte) {
	const renew = "certificate renew --all --yes"
	s.fails(renew, `no issuer "cluster"`)

	s.trust(s.root.PEM)
	s.write("node.hcl", s.configWithSeal()+adoptingBlock)
	out := s.alice.does("node reload --all --yes --node-config node.hcl")
	for _, warning := range []string{"uses its fallback", "node.hcl does not list " + balancer} {
		if !strings.Contains(out, warning) {
			s.t.Errorf("the reload lacks the warning %q", warning)
		}
	}
	s.fails(renew, "cannot log in")
	root.does(installRoles + " --issuer")
	s.fails(renew, "set up the cluster's intermediate CA")
	backup := s.saveSnapshot(token)
	s.alice.does("certificate sign ca --yes")
	s.renew()

	s.restoreSnapshot(token, backup)
	s.fails(renew, "set up the cluster's intermediate CA")
	s.alice.does("certificate sign ca --yes")
	s.renew()
}

// renewWhileSealed has a node whose own server is sealed renew at another member.
func (s *site) renewWhileSealed(token []byte) {
	sealed := s.active()
	must.NoError(s.t, s.server(sealed).Write(s.t.Context(), "sys/seal", token, nil, nil))
	eventually.Succeeds(s.t, "the sealed node renews", world.Patience, func() error {
		return s.alice.command("certificate renew --yes --node " + host(sealed)).Run()
	})
}

// trust replaces the CA certificates of the operator, and those at the nodes' source.
func (s *site) trust(cas []byte) {
	s.write("trusted.pem", string(cas))
	s.alice.does("node context set prod --cluster-ca trusted.pem")
	for _, m := range s.machines {
		must.NoError(s.t, os.WriteFile(m.Path(caFile), cas, 0o644))
	}
}

// changeCA gives the nodes the new CA before the roles, so that the agents report the difference.
func (s *site) changeCA(root *person) {
	s.alice.does("certificate create-ca new-ca --nodes " + balancer + " --nodes 10.99.0.0/24")
	next := certtest.LoadCA(s.t, s.read("new-ca/ca.pem"), s.read("new-ca/ca-key.pem"))
	s.trust(slices.Concat(s.root.PEM, next.PEM))
	s.alice.does("node reload --all --yes")
	s.awaitPage(0, "/metrics", http.StatusOK, `hostcheck_role_missing_cas{role="strongroom-snapshot"} 1`, "hostcheck_roles_readable 1")
	root.does("roles trust new-ca/ca.pem --yes", "role strongroom-node: add the CA")
	s.alice.does("certificate sign new-ca --yes")
	s.alice.does("certificate renew --all --yes")
	s.root = next
	s.trust(next.PEM)
	s.alice.does("node reload --all --yes")
	root.does("roles distrust ca/ca.pem --yes", "role strongroom-node: remove the CA")
	s.renew()
	s.awaitHealth()
}

// startWithCredentials starts a cluster whose certificates were issued by hand.
func (s *site) startWithCredentials() {
	year := certtest.Validity{From: time.Now(), Until: time.Now().AddDate(1, 0, 0)}
	for i, m := range s.machines {
		cert, key := s.root.Issue(year, host(i), balancer)
		m.Provide(map[string][]byte{node.CredentialConfig: []byte(s.configWithSeal()), node.CredentialCert: cert, node.CredentialKey: key})
		m.Start()
	}
	s.initialise()
}

// initialise returns the root token of a new cluster on the first machine.
func (s *site) initialise() []byte {
	var made struct {
		Root string `json:"root_token"`
	}
	eventually.Succeeds(s.t, "the cluster is initialised", world.Patience, func() error {
		return s.server(0).Write(s.t.Context(), "sys/init", nil, map[string]int{"recovery_shares": 1, "recovery_threshold": 1}, &made)
	})
	token := []byte(made.Root)
	s.Write(s.server(0), token, "sys/storage/raft/autopilot/configuration", map[string]any{"server_stabilization_time": "1s"})
	return token
}

func (s *site) active() (index int) {
	eventually.Succeeds(s.t, "a node is active", world.Patience, func() (err error) {
		for index = range s.machines {
			if err = s.server(index).Read(s.t.Context(), "sys/health", nil, nil); err == nil {
				break
			}
		}
		return err
	})
	return index
}

const snapshotPath = "sys/storage/raft/snapshot"

func (s *site) saveSnapshot(token []byte) []byte {
	stream, err := s.server(s.active()).Open(s.t.Context(), vault.Request{Path: snapshotPath, Token: token}, 0)
	must.NoError(s.t, err)
	defer stream.Close()
	return must.Get(io.ReadAll(stream))
}

// restoreSnapshot returns when each server answers from a backup that has no role in its PKI engine.
func (s *site) restoreSnapshot(token, backup []byte) {
	must.NoError(s.t, s.server(s.active()).Upload(s.t.Context(), snapshotPath, token, bytes.NewReader(backup)))
	for i := range s.machines {
		eventually.Succeeds(s.t, "the backup is in effect", world.Patience, func() error {
			err := s.server(i).Read(s.t.Context(), node.ClusterPKIMount+"/roles/"+node.ClusterPKIRole, token, nil)
			if vault.IsNotFound(err) {
				return nil
			}
			return cmp.Or(err, errors.New("the role still exists"))
		})
	}
	s.awaitHealth()
}
