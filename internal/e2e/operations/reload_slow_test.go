//go:build slow

package operations

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// fromFiles has a node read its TLS material from files, which unlike credentials can change while it runs.
const fromFiles = config + `tls {
  cert = "file:/var/lib/hostcheck/tls.crt"
  key  = "file:/var/lib/hostcheck/tls.key"
  ca   = "file:/var/lib/hostcheck/ca.crt"
}
`

// publish writes the files of fromFiles on one machine.
func (s *site) publish(i int, issuer *certtest.CA, trusted []byte) {
	certificate, key := issuer.Issue(certtest.Today(), host(i))
	directory := filepath.Join(world.Directory, fmt.Sprint("node-", i+1), "var/lib/hostcheck")
	for name, content := range map[string][]byte{"tls.crt": certificate, "tls.key": key, "ca.crt": trusted} {
		must.NoError(s.t, os.WriteFile(filepath.Join(directory, name), content, 0o600))
	}
}

// requireCertificatesOf waits until a new client that trusts one CA can connect to each server.
func (s *site) requireCertificatesOf(ca *certtest.CA) {
	s.t.Helper()
	for i := range s.machines {
		eventually.Succeeds(s.t, "a new client can connect", world.Patience, func() error {
			conn, err := tls.Dial("tcp", host(i)+":8200", &tls.Config{RootCAs: certificates.Pool(ca.PEM)})
			if err != nil {
				return err
			}
			return conn.Close()
		})
	}
}

// requireReturn runs a reload that the first node has to take back.
func (s *site) requireReturn(nodes []*nodeclient.Node, wish nodeops.Reload, why string) {
	s.t.Helper()
	changes, err := s.Reload(s.t.Context(), nodes, wish)
	must.NoError(s.t, err)
	s.requireError(changes[0].Err, operator.Failed, "has returned to the previous node.hcl")
	s.requireError(changes[0].Err, operator.Failed, why)
	s.t.Log(changes[0].Err)
	for _, c := range changes[1:] {
		if !errors.Is(c.Err, nodeclient.ErrSkipped) {
			s.t.Errorf("%s had its turn after a failure: %v", c.Node.Address, c.Err)
		}
	}
	s.requireCertificatesOf(s.ca)
	s.requireWhole()
}

func (s *site) returnToOldFile(t *testing.T) {
	_, standbys := s.roles()
	i := standbys[0]
	reload := func(as []*nodeclient.Node, p messages.ReloadParameters) error {
		return s.turn(as[i:i+1], operator.Reload, func(messages.StopParameters) any { return p })
	}
	file := func(old, new string) messages.ReloadParameters {
		return messages.ReloadParameters{Content: []byte(strings.Replace(config, old, new, 1))}
	}
	require := func(starts, notices int) {
		t.Helper()
		s.requireWhole()
		if got := s.survey(false)[i].Result.Notices; s.starts(i) != starts || len(got) != notices {
			t.Fatalf("the server has started %d times, with the notices %q; want %d and %d", s.starts(i), got, starts, notices)
		}
	}
	must.NoError(s.t, reload(s.operator, messages.ReloadParameters{}))
	s.requireError(reload(s.operator, file("", "")), operator.Forbidden, "only an admin")
	s.requireError(reload(s.admin, file("raft {", "rafts {")), operator.Failed, "has returned to the previous node.hcl")
	require(1, 0)
	must.NoError(s.t, reload(s.admin, file(`monitoring    = [`, `monitoring    = ["10.99.0.2", `)))
	require(1, 1)
	must.NoError(s.t, reload(s.admin, file("multiplier = 3", "multiplier = 4")))
	require(2, 1)
	s.requireError(reload(s.admin, file(`mount_path = "transit/"`, `mount_path = "absent/"`)), operator.Failed, "has returned")
	require(3, 1)
	s.machines[i].Kill()
	s.machines[i].Start()
	require(4, 1)
	must.NoError(s.t, reload(s.operator, messages.ReloadParameters{}))
	require(4, 1)
	must.NoError(s.t, reload(s.admin, messages.ReloadParameters{Forget: true}))
	require(5, 0)
}

func (s *site) proveReloads(t *testing.T) {
	edited := func(pairs ...string) nodeops.Reload {
		return nodeops.Reload{Content: []byte(strings.NewReplacer(pairs...).Replace(config))}
	}
	// This file also needs a restart, so the return needs another one.
	withoutClients := edited(`api_clients   = ["10.99.0.1"]`, "", "10.99.0.0/24", "10.99.0.8/29", "multiplier = 3", "multiplier = 4")
	s.requireReturn(s.admin, withoutClients, "this client can no longer connect to the server's API")

	_, standbys := s.roles()
	one := s.admin[standbys[0]:][:1]
	const clusterAddr = `{{ GetInterfaceIP \"eth0\" }}:8201`
	s.requireReturn(one, edited(clusterAddr, "10.99.0.77:8201"), "the cluster port of the node itself")
	s.requireReturn(one, edited(clusterAddr, host(standbys[1])+":8201"), "belongs to the member")
	s.requireReturn(one, edited(`{ clients = ["10.99.0.1"] }`, `{ clients = ["10.99.0.2"] }`), "shut out this client")
	s.requireReturn(one, edited(`"prod"`, `"staging"`), `is for the cluster "staging"`)

	// A dead member blocks nothing, and the node returns by itself if its client is interrupted.
	s.machines[standbys[1]].Kill()
	must.NoError(s.t, errorOf(s.Reload(t.Context(), one, nodeops.Reload{})))
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	tired := s.Runner
	tired.Progress = func(_ *nodeclient.Node, sentence string) {
		if strings.Contains(sentence, "opening new connections") {
			interrupt()
		}
	}
	s.requireError(errorOf(tired.Reload(ctx, one, edited("raft {", "# sent\nraft {"))), operator.Failed, "the outcome is unknown")
	eventually.Succeeds(s.t, "the node has returned", world.Patience, func() error {
		status, err := nodeclient.Status(t.Context(), one[0])
		if err == nil && status.ConfigDigest != node.Digest([]byte(config)) {
			err = errors.New("it uses the file that was sent")
		}
		return err
	})
	s.machines[standbys[1]].Start()
}

// changeCA leaves the nodes with the file fromFiles.
func (s *site) changeCA(t *testing.T) {
	next := certtest.NewCA(t, certtest.Today())
	both := slices.Concat(s.ca.PEM, next.PEM)
	nodes := s.nodesAs(operator.Admin, &certtest.CA{PEM: both})
	wish := nodeops.Reload{Content: []byte(fromFiles)}
	_, standbys := s.roles()
	i := standbys[0]
	one := nodes[i:][:1]

	s.publish(i, next, next.PEM)
	s.requireReturn(one, wish, "the node can no longer connect to the API of the member")
	s.publish(i, next, both)
	s.requireReturn(one, wish, "can no longer connect to the API of the member at "+host(i))
	asEarlierClient := func(messages.StopParameters) any { return messages.ReloadParameters{Content: wish.Content} }
	s.requireError(s.turn(one, operator.Reload, asEarlierClient), operator.Failed, "the API of the node itself")
	s.requireCertificatesOf(s.ca)

	for _, step := range []struct {
		issuer  *certtest.CA
		trusted []byte
	}{{s.ca, both}, {next, both}, {next, next.PEM}} {
		for i := range s.machines {
			s.publish(i, step.issuer, step.trusted)
		}
		must.NoError(s.t, errorOf(s.Reload(t.Context(), nodes, wish)))
		s.requireCertificatesOf(step.issuer)
	}
	s.trust(next)
}
