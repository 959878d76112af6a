//go:build slow

package operations

import (
	"context"
	"crypto/tls"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/client"
	"github.com/strongroom/strongroom/internal/agent/operator/procedure"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/lab/world"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodetest"
)

// replaceCredential changes what a running machine reads at its next reload.
func (s *site) replaceCredential(i int, name string, content []byte) {
	machine := []string{"node-1", "node-2", "node-3"}[i]
	s.must(os.WriteFile(filepath.Join(world.Directory, machine, "credentials", name), content, 0o600))
}

// requireTrusted waits until a new client that trusts the first CA can connect to each server.
func (s *site) requireTrusted() {
	s.t.Helper()
	for i := range s.machines {
		s.eventually("a new client can connect", func() error {
			conn, err := tls.Dial("tcp", host(i)+":8200", &tls.Config{RootCAs: certificates.Pool(s.ca.PEM)})
			if err != nil {
				return err
			}
			return conn.Close()
		})
	}
}

func TestReloadIsKeptOnlyIfNewConnectionsProveIt(t *testing.T) {
	s := newSite(t, "VAULT_BINARY")
	if s == nil {
		return
	}
	edited := func(pairs ...string) procedure.Reload {
		return procedure.Reload{Content: []byte(strings.NewReplacer(pairs...).Replace(config))}
	}
	returns := func(nodes []*client.Node, wish procedure.Reload, why string) {
		t.Helper()
		changes, err := s.Reload(t.Context(), nodes, wish)
		s.must(err)
		s.requireError(changes[0].Err, operator.Failed, "has returned to the previous node.hcl")
		s.requireError(changes[0].Err, operator.Failed, why)
		for _, c := range changes[1:] {
			if !errors.Is(c.Err, client.ErrSkipped) {
				t.Errorf("%s had its turn after a failure: %v", c.Node.Address, c.Err)
			}
		}
		s.requireTrusted()
		s.requireWhole()
	}

	t.Log("The clients of the API are shut out, by a file that also needs a restart.")
	returns(s.admin, edited(`api_clients   = ["10.99.0.1"]`, `api_clients = ["10.98.0.1"]`,
		"10.99.0.0/24", "10.99.0.8/29", "multiplier = 3", "multiplier = 4"),
		"this client can no longer connect to the server's API")
	t.Log("The node gives the others an address that is not its own.")
	_, standbys := s.roles()
	i := standbys[0]
	one := s.admin[i : i+1]
	returns(one, edited(`{{ GetInterfaceIP \"eth0\" }}:8201`, "10.99.0.77:8201"), "the cluster port of the node itself")
	returns(one, edited(`{{ GetInterfaceIP \"eth0\" }}:8201`, host(standbys[1])+":8201"), "belongs to the member")
	returns(one, edited(`operator { clients = ["10.99.0.1"] }`, `operator { clients = ["10.99.0.2"] }`), "shut out this client")

	t.Log("The node gets a certificate of a CA that only the node itself trusts.")
	next := nodetest.NewCA(t, nodetest.Today())
	certificate, key := next.Issue(nodetest.Today(), host(i))
	s.replaceCredential(i, node.CredentialCA, []byte(string(s.ca.PEM)+string(next.PEM)))
	s.replaceCredential(i, node.CredentialCert, certificate)
	s.replaceCredential(i, node.CredentialKey, key)
	returns(one, procedure.Reload{}, "can no longer connect to the API of the member at "+host(i))
	s.requireError(s.turn(one, operator.Reload, nil), operator.Failed, "the API of the node itself") // as an earlier client asks
	s.requireTrusted()

	t.Log("A dead member blocks nothing, and the node returns by itself if its client is interrupted.")
	certificate, key = s.ca.Issue(nodetest.Today(), host(i))
	s.replaceCredential(i, node.CredentialCert, certificate)
	s.replaceCredential(i, node.CredentialKey, key)
	s.machines[standbys[1]].Kill()
	s.must(errorOf(s.Reload(t.Context(), one, procedure.Reload{})))
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	tired := s.Runner
	tired.Progress = func(_ *client.Node, sentence string) {
		if strings.Contains(sentence, "opening new connections") {
			interrupt()
		}
	}
	s.requireError(errorOf(tired.Reload(ctx, one, edited("raft {", "# sent\nraft {"))), operator.Failed, "the outcome is unknown")
	s.eventually("the node has returned", func() error {
		status, err := client.Status(t.Context(), one[0])
		if err == nil && status.ConfigDigest != node.Digest([]byte(config)) {
			err = errors.New("it uses the file that was sent")
		}
		return err
	})
}
