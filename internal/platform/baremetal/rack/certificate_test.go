package rack

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

// issuingSite is a site with one machine, whose issuer is its cluster. Its node serves the real operator's API.
type issuingSite struct {
	*site
	root    *pki.Root
	api     *operatortest.Site
	apiAddr string
	// ticket replaces the ticket of the seed, and names are what the node asks for.
	ticket []byte
	names  []string

	mu       sync.Mutex
	listener *operatortest.Node
	nodeID   string
	chain    string
}

func newIssuingSite(t *testing.T) *issuingSite {
	s := &issuingSite{site: newSite(t, 1), api: operatortest.NewSite(t), names: []string{"m1.test"}}
	scope := pki.Scope{Domains: []string{"m1.test", "m2.test"}}
	must.NoError(t, scope.Add("127.0.0.1"))
	var err error
	s.root, _, err = pki.CreateRoot(filepath.Join(s.dir, "ca"), "root", scope, time.Now().AddDate(10, 0, 0))
	must.NoError(t, err)
	s.ca.PEM = certtest.PEM(s.root.Certificate)
	for _, name := range []string{node.CredentialCert, node.CredentialKey} {
		must.NoError(t, os.Remove(filepath.Join(s.dir, "m1", name)))
	}
	put(t, filepath.Join(s.dir, "m1", node.CredentialCA), s.ca.PEM)
	s.top = `cluster_ca = "ca"`
	s.shared = "tls {\nissuer \"cluster\" {}\n}"
	s.load()
	s.listener = s.api.Start("node", worker.Handlers{operator.Status: s.status, operator.RequestCertificate: s.request,
		operator.InstallCertificate: worker.Handle(s.install)})
	s.newContext()
	return s
}

// newContext makes the rack forget the keys of all nodes.
func (s *issuingSite) newContext() {
	path := s.api.ContextFile(s.api.Issue(operator.Operator))
	must.NoError(s.t, nodeclient.Update(path, func(f *nodeclient.File) error {
		f.Contexts[f.Current].ClusterCA = string(s.ca.PEM)
		return nil
	}))
	session := must.Get(nodeclient.Open(path, ""))
	s.Use(session)
	find := s.Node
	ask := s.Ask
	s.Node = func(string) (*nodeclient.Node, error) { return find(s.listener.Address) }
	s.Ask = func(ctx context.Context, address string) (operator.NodeStatus, error) {
		session.Close() // Each request needs a handshake, as after a reboot.
		if !s.runs() {
			return operator.NodeStatus{}, errSilent
		}
		return ask(ctx, address)
	}
}

// runs reports whether the machine runs a node. A new node gets a new key, which its ticket endorses.
func (s *issuingSite) runs() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.machines[0]
	status := b.node()
	if status != nil && status.NodeID != s.nodeID {
		s.nodeID = status.NodeID
		s.chain = ""
		ticket := s.ticket
		if ticket == nil {
			ticket = b.seed[node.CredentialTicket]
		}
		s.listener.Key = certtest.NewKey(s.t)
		s.listener.Endorse(ticket, ticket)
	}
	return status != nil
}

func (s *issuingSite) installed() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.chain
}

func (s *issuingSite) status(ctx context.Context, _ *worker.Call) (any, error) {
	status, err := s.ask(ctx, "m1.test")
	status.APIAddr = s.apiAddr
	if chain, _ := certificates.Parse([]byte(s.installed())); len(chain) > 0 {
		status.Certificate = &operator.Validity{NotAfter: chain[0].NotAfter}
	}
	return status, err
}

func (s *issuingSite) request(context.Context, *worker.Call) (any, error) {
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, certtest.NewKey(s.t))
	request := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})
	return messages.SigningRequest{Request: string(request), Names: s.names, CA: string(s.ca.PEM), Current: s.installed()}, err
}

func (s *issuingSite) install(_ context.Context, _ *worker.Call, p messages.InstallParameters) (messages.Outcome, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.chain = p.Chain
	return messages.Outcome{}, nil
}

// startServer gives the node a real server that is prepared as by the bootstrap.
func (s *issuingSite) startServer() {
	t := s.t
	key := certtest.NewKey(t)
	cert := must.Get(s.root.SignNode(key.Public(), []string{"m1.test", "127.0.0.1"}, time.Hour))
	server := servertest.Start(t, servertest.Program(t),
		&servertest.Config{Cert: certtest.PEM(cert), Key: certtest.KeyPEM(t, key), CA: s.ca.PEM, Storage: "performance_multiplier = 1"})
	server.Activate(t)
	api := roles.Of(vault.Over(server.HTTP.Transport.(*http.Transport), server.URL, time.Minute), []byte(server.Token))
	setup := roles.Setup{Mount: "cert", Issuer: true, Roles: roles.ForIssuer(string(s.ca.PEM), s.names)}
	must.NoError(t, must.Get(roles.Install(t.Context(), api, setup)).Apply(t.Context(), api))
	s.apiAddr = server.URL
}

// upWithoutSigning runs "up" until it has said a text.
func (s *issuingSite) upWithoutSigning(text string) {
	ctx, cancel := context.WithCancel(s.t.Context())
	result := s.background(ctx)
	s.awaitSaid(text)
	cancel()
	wantError(s.t, result(), "canceled")
	if s.installed() != "" {
		s.t.Error("the node has got a certificate")
	}
}

func TestUpAndReplaceSignForTheHolderOfTheTicket(t *testing.T) {
	s := newIssuingSite(t)
	s.startServer()
	ca := s.Inventory.ClusterCA
	s.Inventory.ClusterCA = ""
	s.upWithoutSigning("imagebuild certificate sign")

	// Another computer continues with the same records.
	s.Inventory.ClusterCA = ca
	s.newContext()
	must.NoError(t, s.up())
	first := s.installed()
	must.NoError(t, s.up())
	if first == "" || s.installed() != first {
		t.Error("want one certificate from two runs")
	}
	if got := strings.Count(s.said.String(), "m1: signing its certificate"); got != 1 {
		t.Errorf("the signing was announced %d times:\n%s", got, s.said.String())
	}

	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m1", Replace: true, Abandon: true, Confirm: func(string) error { return nil }}))
	if s.installed() == "" || s.installed() == first {
		t.Error("the replaced machine has no new certificate")
	}
	if got := strings.Count(s.said.String(), "The cluster has an intermediate CA"); got != 1 {
		t.Errorf("%d intermediate CAs were signed", got)
	}

	must.NoError(t, os.Remove(filepath.Join(ca, pki.RootKeyFile)))
	must.NoError(t, s.up())
	s.awaitSaid("the intermediate CA was not checked")

	s.newContext()
	if all := must.Get(s.Status(t.Context())); !strings.Contains(fmt.Sprint(all[0].Problems), "cannot verify the node") {
		t.Errorf("a used ticket is still accepted: %+v", all)
	}
}

func TestUpDoesNotSignForANodeWithAnotherTicket(t *testing.T) {
	s := newIssuingSite(t)
	var err error
	s.ticket, _, err = nodekey.NewTicket()
	must.NoError(t, err)
	s.upWithoutSigning("cannot verify the node")
}

func TestUpDoesNotSignTheNameOfAnotherMachine(t *testing.T) {
	s := newIssuingSite(t)
	s.names = []string{"m1.test", "m2.test"}
	s.upWithoutSigning("the name m2.test, which the inventory does not give it")
}

func TestMachineIsNotStartedIfItCouldNotGetItsCertificate(t *testing.T) {
	s := newIssuingSite(t)
	put(t, filepath.Join(s.dir, "ca", pki.ScopeFile), []byte("other.test"))
	put(t, filepath.Join(s.dir, "m1", node.CredentialCA), certtest.NewCA(t, certtest.Today()).PEM)
	wantError(t, s.up(), `"m1.test" is outside`, "does not contain the CA of cluster_ca")
	must.NoError(t, os.Remove(filepath.Join(s.dir, "ca", pki.RootKeyFile)))
	wantError(t, s.up(), "cluster_ca: cannot read the CA")
	s.machines[0].wantBoots()
}

func TestSecondInstallerEndsTheTicket(t *testing.T) {
	s := newIssuingSite(t)
	s.Ask = func(context.Context, string) (operator.NodeStatus, error) { return operator.NodeStatus{}, errSilent }
	result := s.background(t.Context())
	s.awaitSaid("waiting for the node to answer")
	ctx, cancel := context.WithCancel(t.Context())
	var second sync.WaitGroup
	second.Go(func() { _ = s.machines[0].install(ctx, s.machines[0].root) })
	err := result()
	cancel()
	second.Wait()
	wantError(t, err, "a second installer")
	s.newContext()
	s.upWithoutSigning("cannot verify the node")
}
