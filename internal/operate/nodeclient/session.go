package nodeclient

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/base/alias"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
)

// Session is the use of one context. It saves what it learns about the nodes in the context file.
type Session struct {
	// Notice gets a sentence for the user, such as why a node is trusted without its certificate.
	Notice func(string)
	// AcceptExpired trusts a certificate of the cluster's CA whatever its dates are.
	AcceptExpired bool
	// Reissue returns a certificate that is valid both now and at a node's time. It may be nil.
	Reissue func(nodeTime time.Time) (tls.Certificate, error)
	// Issuers are the newest certificates of the operators' CAs. The client presents that of its issuer, because a node's own
	// copy may have expired. It may be empty.
	Issuers []*x509.Certificate
	// ReadOnly leaves the context file as it is.
	ReadOnly bool
	// Connect opens a new connection to a server's API; nil: [link.Connect].
	Connect func(context.Context, link.Endpoint) link.Link
	// Transport replaces the network, for a model of a cluster. It is nil outside tests.
	Transport http.RoundTripper
	// Dial replaces only the connections below TLS, also those to the servers. It is nil outside tests.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	path, name  string
	certificate tls.Certificate
	reissued    sync.Map // the results of Reissue, by address
	choices     sync.Map // which of the client's certificates is in use, by address
	presented   sync.Map // the nodes' chains, by address
	clusterCA   *x509.CertPool
	names       *alias.Table // may be nil

	mu      sync.Mutex
	context *Context
	nodes   map[string]*Node // by address
	noticed map[string]bool

	recoveries leftout.Record

	expectedKeys []string          // the beginnings of fingerprints
	tickets      map[string]string // fingerprints, by address
}

// Open reads a context. An empty path or name selects the default, as [Path] and [File.Select] describe.
func Open(path, name string) (*Session, error) {
	path, err := Path(path)
	if err != nil {
		return nil, err
	}
	f, err := Load(path)
	if err != nil {
		return nil, err
	}
	s := &Session{Notice: func(string) {}, path: path, nodes: map[string]*Node{}, noticed: map[string]bool{},
		tickets: map[string]string{}}
	if s.name, s.context, err = f.Select(name); err != nil {
		return nil, err
	}
	if s.certificate, s.clusterCA, err = s.context.Material(filepath.Dir(path)); err != nil {
		return nil, fmt.Errorf("%s: context %q: %w", path, s.name, err)
	}
	return s, nil
}

// Nodes returns the nodes that a user has named, as [Context.Find] describes. It connects to none of them.
func (s *Session) Nodes(given ...string) ([]*Node, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []*Node
	for _, name := range given {
		address, err := s.context.Find(name)
		if err != nil {
			return nil, err
		}
		if s.nodes[address] == nil {
			s.nodes[address] = s.newNode(address)
		}
		if !slices.Contains(out, s.nodes[address]) {
			out = append(out, s.nodes[address])
		}
	}
	return out, nil
}

// Addresses returns those of all nodes in the context.
func (s *Session) Addresses() []string {
	var addresses []string
	for _, e := range s.entries() {
		addresses = append(addresses, e.Address)
	}
	return addresses
}

// Knows reports whether the context contains the address of a node with this id.
func (s *Session) Knows(nodeID string) bool {
	return slices.ContainsFunc(s.entries(), func(e Entry) bool { return e.NodeID == nodeID })
}

// Close closes the idle connections.
func (s *Session) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.nodes {
		n.http.CloseIdleConnections()
	}
}

// entries returns a copy of what the context knows.
func (s *Session) entries() []Entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.context.Nodes)
}

// notice passes each sentence on once.
func (s *Session) notice(format string, args ...any) {
	sentence := fmt.Sprintf(format, args...)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.noticed[sentence] {
		s.noticed[sentence] = true
		s.Notice(sentence)
	}
}

// remember applies a change to the nodes of the context, and to the file as it is now. A file that cannot be written
// does not stop the command.
func (s *Session) remember(change func(*Context)) {
	s.mu.Lock()
	nodes, moved := slices.Clone(s.context.Nodes), slices.Clone(s.context.Moved)
	change(s.context)
	var err error
	changed := !slices.Equal(nodes, s.context.Nodes) || !slices.Equal(moved, s.context.Moved)
	if changed && !s.ReadOnly {
		err = Update(s.path, func(f *File) error {
			if c := f.Contexts[s.name]; c != nil {
				change(c)
			}
			return nil
		})
	}
	s.mu.Unlock()
	if err != nil {
		s.notice("cannot save the nodes' addresses and keys in %s", s.path)
	}
}
