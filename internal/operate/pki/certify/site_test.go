package certify

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// site is a root CA, and nodes that serve the real operator's API. It may have a real server.
type site struct {
	Signer
	t        *testing.T
	dir      string // of the first root CA
	api      *operatortest.Site
	ca       []byte
	server   *servertest.Server
	machines []*machine
}

// machine plays the operations for certificates.
type machine struct {
	*operatortest.Node
	key    crypto.Signer
	mu     sync.Mutex
	offer  messages.SigningRequest
	status operator.NodeStatus
}

func newRoot(t *testing.T, entries ...string) *pki.Root { return newRootIn(t, t.TempDir(), entries...) }

func newRootIn(t *testing.T, dir string, entries ...string) *pki.Root {
	var scope pki.Scope
	for _, entry := range entries {
		must.NoError(t, scope.Add(entry))
	}
	root, _, err := pki.CreateRoot(dir, "root", scope, time.Now().AddDate(10, 0, 0), "admins.test", "unused.test", "localhost")
	must.NoError(t, err)
	return root
}

func newSite(t *testing.T) *site {
	dir := t.TempDir()
	root := newRootIn(t, dir, "vault.test", "127.0.0.0/24")
	return &site{Signer: Signer{Root: root, Mount: "cert", Say: func(s string) { t.Log(s) }}, t: t, dir: dir,
		api: operatortest.NewSite(t), ca: certtest.PEM(root.Certificate)}
}

func signingRequest(key crypto.Signer, template x509.CertificateRequest) string {
	der := must.Get(x509.CreateCertificateRequest(rand.Reader, &template, key))
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}))
}

// add starts a node without a certificate. Its signing request asks for more than the names that it states.
func (s *site) add(names ...string) *machine {
	m := &machine{key: certtest.NewKey(s.t)}
	m.offer = messages.SigningRequest{Names: names, CA: string(s.ca), Request: signingRequest(m.key, x509.CertificateRequest{
		Subject:  pkix.Name{CommonName: "alice", OrganizationalUnit: []string{operator.Admin.Unit()}},
		DNSNames: []string{"alice.admins.test"},
	})}
	m.status.Server.State = operator.ServerSealed
	if s.server != nil {
		m.status = operator.NodeStatus{APIAddr: s.server.URL, Server: operator.ServerStatus{State: operator.ServerActive}}
	}
	m.status.Image.FeatureLevel = feature.Current
	m.Node = s.api.Start(fmt.Sprint("n", len(s.machines)), worker.Handlers{
		operator.Status:             func(context.Context, *worker.Call) (any, error) { return m.reported(), nil },
		operator.RequestCertificate: func(context.Context, *worker.Call) (any, error) { return m.offered(), nil },
		operator.InstallCertificate: worker.Handle(
			func(_ context.Context, _ *worker.Call, p messages.InstallParameters) (messages.Outcome, error) {
				m.install(p.Chain)
				return messages.Outcome{}, nil
			}),
	})
	m.Endorse(nil, nil)
	s.machines = append(s.machines, m)
	return m
}

func (m *machine) reported() operator.NodeStatus {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.status
}

func (m *machine) setServer(state string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.status.Server.State = state
}

func (m *machine) offered() messages.SigningRequest {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.offer
}

func (m *machine) install(chain string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.offer.Current = chain
}

// newSession opens a context that knows no node.
func (s *site) newSession() *nodeclient.Session {
	path := s.api.ContextFile(s.api.Issue(operator.Operator))
	must.NoError(s.t, nodeclient.Update(path, func(f *nodeclient.File) error {
		f.Contexts[f.Current].ClusterCA = string(s.ca)
		return nil
	}))
	session := must.Get(nodeclient.Open(path, ""))
	s.t.Cleanup(session.Close)
	return session
}

// selection opens a new context, which trusts the console of each machine but the strangers.
func (s *site) selection(strangers ...*machine) Selection {
	session := s.newSession()
	var addresses []string
	for _, m := range s.machines {
		addresses = append(addresses, m.Address)
		if !slices.Contains(strangers, m) {
			sum := sha256.Sum256(must.Get(x509.MarshalPKIXPublicKey(m.Key.Public())))
			must.NoError(s.t, session.ExpectKey(fmt.Sprintf("%X", sum[:12])))
		}
	}
	nodes := must.Get(session.Nodes(addresses...))
	return Selection{Nodes: nodes, Members: nodes}
}

// sign returns the steps that it has carried out.
func (s *site) sign(strangers ...*machine) (string, error) {
	plan, err := s.Plan(s.t.Context(), s.selection(strangers...))
	if err != nil {
		return "", err
	}
	return strings.Join(plan.Steps, "\n"), s.Apply(s.t.Context(), plan, 0)
}

func (s *site) wantSteps(want string) {
	s.t.Helper()
	steps, err := s.sign()
	if err != nil || !strings.Contains(steps, want) || (steps == "") != (want == "") {
		s.t.Fatalf("got the steps %q and %v, want %q", steps, err, want)
	}
}

func wantError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(hints.Render(err), part) {
			t.Errorf("want an error with %q, got: %v", part, err)
		}
	}
}
