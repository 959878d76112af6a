//go:build slow

package change

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// machine is a node with a real server. It plays systemd, the gate and configure, so that its power can be cut at
// each step. The tests in internal/e2e/operations use the real ones.
type machine struct {
	*Node
	t      testing.TB
	server *nodetest.Single
	steps  int    // until the power is cut; negative: never
	last   string // the point at which it was cut
}

var errCut = errors.New("the power is cut")

func newMachine(t testing.TB) *machine {
	m := &machine{t: t, server: nodetest.NewSingle(t), steps: -1}
	reached := func(point string) error {
		if m.steps--; m.steps != -1 {
			return nil
		}
		m.last = point
		return errCut
	}
	m.Node = &Node{Root: t.TempDir(), Server: server.Products[0], Units: m, Limits: DefaultLimits, Reached: reached}
	m.Data = func(_ context.Context, q raftdata.Request) (raftdata.State, error) {
		return raftdata.Directory{Path: m.server.Data, Now: time.Now, Reached: reached}.Do(q)
	}
	m.Joiner = func() (*cluster.Joiner, error) {
		id := node.Identity{NodeID: m.server.NodeID, APIAddr: m.server.APIAddr, ClusterAddr: m.server.ClusterAddr, CA: string(m.server.CA)}
		return cluster.New(cluster.Options{Identity: id, Local: id.APIAddr, StateDir: m.path(cluster.DefaultStateDir),
			Session: cluster.NewSession(reference.NewSecret(m.server.Token), nil, nil), Log: slog.New(slog.DiscardHandler)}), nil
	}
	must.NoError(m.t, errors.Join(os.MkdirAll(m.path(cluster.DefaultStateDir), 0o755), os.MkdirAll(m.path("/run/hostcheck"), 0o755)))
	m.boot()
	m.server.Initialize()
	return m
}

// boot cuts the power, and starts the server if the gate is open.
func (m *machine) boot() {
	m.steps = -1
	m.server.Stop(os.Kill)
	must.NoError(m.t, m.Run(m.t.Context(), configureUnit))
	_ = m.Run(m.t.Context(), m.Server.Unit)
}

func (m *machine) Run(_ context.Context, unit string) error {
	if unit == configureUnit {
		id, err := os.ReadFile(m.path(configure.NodeIDPath))
		if err != nil {
			id = []byte(strings.ToLower(rand.Text()))
		}
		m.server.NodeID = string(id)
		return os.WriteFile(m.path(configure.NodeIDPath), id, 0o644)
	}
	if m.has(node.HeldPath) || m.has(node.ResetPath) {
		return errors.New("the gate is closed")
	}
	m.server.Start()
	return nil
}

func (m *machine) Stop(_ context.Context, unit string) error {
	if unit == m.Server.Unit {
		m.server.Stop(os.Interrupt)
	}
	return nil
}

func (m *machine) Running(context.Context, string) (bool, error) { return m.server.Running(), nil }
func (*machine) Restart(context.Context, string) error           { return nil }
func (*machine) Reload(context.Context, string) error            { return nil }
func (*machine) Reboot(context.Context) error                    { return errors.ErrUnsupported }

// ask sends an order of an admin to the worker.
func (m *machine) ask(operation string, parameters any) error {
	here := operator.Node{NodeID: m.server.NodeID, BootID: "boot"}
	ours, theirs := net.Pipe()
	defer ours.Close()
	go worker.Worker{Name: "control", Handlers: m.Handlers(), Log: slog.New(slog.DiscardHandler),
		Node: func() (operator.Node, error) { return here, nil }}.Serve(m.t.Context(), theirs)
	raw, err := json.Marshal(parameters)
	must.NoError(m.t, err)
	must.NoError(m.t, json.NewEncoder(ours).Encode(operator.Order{Operation: operation, Client: operator.Client{Role: operator.Admin},
		Request: operator.Request{ID: "request", Node: here, Parameters: raw}}))
	return operator.ReadEvents(ours, func(e operator.Event) error {
		if e.Error != nil {
			return e.Error
		}
		return nil
	})
}

// alone are the parameters that make the node the only member.
func (m *machine) alone() messages.RecoverParameters {
	own := raftdata.Peer{ID: m.server.NodeID, Address: cluster.RaftAddress(m.server.ClusterAddr)}
	return messages.RecoverParameters{Action: messages.SetPeers, Peers: []raftdata.Peer{own}}
}

// loseQuorum makes the node an unsealed member of three, whose other members are dead.
func (m *machine) loseQuorum() {
	m.server.Stop(os.Kill)
	peers := append(m.alone().Peers, raftdata.Peer{ID: "dead-1", Address: "127.0.0.3:1"}, raftdata.Peer{ID: "dead-2", Address: "127.0.0.4:1"})
	_, err := m.Data(m.t.Context(), raftdata.Request{Step: raftdata.Recover, Peers: peers, NoCopy: true})
	must.NoError(m.t, err)
	m.server.Start()
	m.server.SubmitKey()
}
