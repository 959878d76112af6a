// Package operatortest runs the operator's API on loopback for tests: the real listener, workers with a test's
// handlers, and the real client.
package operatortest

import (
	"bytes"
	"context"
	"crypto"
	"crypto/tls"
	"encoding/json"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/listener"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

// Site has the two CAs, and the nodes that were started with them.
type Site struct {
	Operators pki.Pair
	Cluster   *certtest.CA
	Nodes     []*Node
	t         testing.TB
}

// NewSite makes the CAs.
func NewSite(t testing.TB) *Site {
	ca, err := pki.New("operators", time.Now().Add(24*time.Hour))
	must.NoError(t, err)
	return &Site{Operators: ca, Cluster: certtest.NewCA(t, certtest.Today()), t: t}
}

// Node is a listener with its workers.
type Node struct {
	Address    string
	Directory  string // with the settings
	Counters   string
	Key        crypto.Signer
	Settings   node.OperatorSettings         // [Node.Configure] writes them
	Identity   atomic.Pointer[operator.Node] // may be replaced, as by a reboot
	Skew       atomic.Int64                  // of the node's clock, as a time.Duration
	LastWorker atomic.Pointer[net.Conn]      // the connection of the worker that has started last

	t    testing.TB
	stop func()
	log  *slog.Logger
	mu   sync.Mutex
	text bytes.Buffer
}

// Start starts a node with an id, whose boot id is "boot-1". It runs until the test ends.
func (s *Site) Start(id string, handlers worker.Handlers) *Node {
	dir, err := os.MkdirTemp("", "operator") // the path of a socket must be short
	must.NoError(s.t, err)
	s.t.Cleanup(func() { os.RemoveAll(dir) })
	n := &Node{Address: porttest.Address(s.t, "127.0.0.1"), Directory: filepath.Join(dir, "settings"), Counters: dir + "/counters", t: s.t}
	n.log = slog.New(hints.NewTextHandler(n, nil))
	n.Identity.Store(&operator.Node{NodeID: id, BootID: "boot-1"})
	n.Settings = node.OperatorSettings{CA: string(s.Operators.Certificate), ClusterCA: string(s.Cluster.PEM)}
	n.Settings.Block.Clients = node.Networks{"127.0.0.1/32"}
	must.NoError(s.t, os.Mkdir(n.Directory, 0o700))
	n.Key, err = nodekey.New()
	must.NoError(s.t, err)
	n.Endorse(s.Cluster.Issue(certtest.Today(), "127.0.0.1"))
	n.Configure()
	started := map[string]bool{}
	for _, op := range operator.Operations() {
		if !started[op.Worker] {
			started[op.Worker] = true
			n.startWorker(worker.Worker{Name: op.Worker, Handlers: handlers, Node: n.here, Log: n.log})
		}
	}
	n.listen()
	s.t.Cleanup(n.Stop)
	s.Nodes = append(s.Nodes, n)
	return n
}

func (n *Node) here() (operator.Node, error) { return *n.Identity.Load(), nil }

// Socket is the socket of a worker.
func (n *Node) Socket(worker string) string { return filepath.Join(filepath.Dir(n.Directory), worker) }

func (n *Node) startWorker(w worker.Worker) {
	socket, err := net.Listen("unix", n.Socket(w.Name))
	must.NoError(n.t, err)
	n.t.Cleanup(func() { socket.Close() })
	go func() {
		for {
			conn, err := socket.Accept()
			if err != nil {
				return
			}
			n.LastWorker.Store(&conn)
			go w.Serve(n.t.Context(), conn)
		}
	}()
}

func (n *Node) listen() {
	l, err := listener.New(listener.Options{Directory: n.Directory, Socket: n.Socket, Node: n.here, Counters: n.Counters,
		Now: func() time.Time { return time.Now().Add(time.Duration(n.Skew.Load())) }, Log: n.log})
	must.NoError(n.t, err)
	socket, err := net.Listen("tcp", n.Address)
	must.NoError(n.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- l.Serve(ctx, socket) }()
	n.stop = sync.OnceFunc(func() {
		cancel()
		must.NoError(n.t, <-done)
	})
}

// Stop stops the listener.
func (n *Node) Stop() { n.stop() }

// Restart starts the listener again, at Address.
func (n *Node) Restart() {
	n.Stop()
	n.listen()
}

// Configure writes Settings.
func (n *Node) Configure() {
	content, err := json.Marshal(n.Settings)
	must.NoError(n.t, err)
	must.NoError(n.t, atomicfile.WriteFile(filepath.Join(n.Directory, node.OperatorSettingsFile), content, 0o600))
}

// Endorse has a certificate endorse Key. Without one, the node presents only Key.
func (n *Node) Endorse(certificate, key []byte) {
	var endorser *tls.Certificate
	if certificate != nil {
		pair, err := tls.X509KeyPair(certificate, key)
		must.NoError(n.t, err)
		endorser = &pair
	}
	bundle, _, err := nodekey.Bundle(n.Key, endorser)
	must.NoError(n.t, err)
	must.NoError(n.t, atomicfile.WriteFile(filepath.Join(n.Directory, node.OperatorIdentityFile), bundle, 0o600))
}

// Write adds to the node's log.
func (n *Node) Write(p []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.text.Write(p)
}

// Log returns what the listener and the workers have logged.
func (n *Node) Log() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.text.String()
}

// Issue returns a certificate with a role, for the holder "test-ROLE".
func (s *Site) Issue(role operator.Role) pki.Pair {
	pair, err := pki.Issue(s.Operators, "test-"+string(role), role, time.Now(), time.Hour)
	must.NoError(s.t, err)
	return pair
}

// ContextFile writes a context file for a certificate, with the nodes that were started so far.
func (s *Site) ContextFile(holder pki.Pair) string {
	path := filepath.Join(s.t.TempDir(), "contexts.yaml")
	c := &nodeclient.Context{ClusterCA: string(s.Cluster.PEM), Certificate: string(holder.Certificate), Key: string(holder.Key)}
	for _, n := range s.Nodes {
		c.Entry(n.Address)
	}
	must.NoError(s.t, nodeclient.Update(path, func(f *nodeclient.File) error {
		f.Current, f.Contexts["test"] = "test", c
		return nil
	}))
	return path
}

// Client returns a client of a node, with a new certificate that has a role.
func (s *Site) Client(n *Node, role operator.Role) *nodeclient.Node {
	session, err := nodeclient.Open(s.ContextFile(s.Issue(role)), "test")
	must.NoError(s.t, err)
	s.t.Cleanup(session.Close)
	nodes, err := session.Nodes(n.Address)
	must.NoError(s.t, err)
	return nodes[0]
}
