//go:build slow

package backups

import (
	"context"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/shareapi"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

// machine is a real server behind the real operations on shares and archives. It plays the other operations.
type machine struct {
	site   *site
	api    *operatortest.Node
	memory backupapi.Memory
	sink   snapshot.File
	joiner *cluster.Joiner

	mu     sync.Mutex // is held by each operation
	config servertest.Config
	server *servertest.Server
	resets int
	// failingStore adds an object store that takes no backup.
	failingStore bool
}

func (s *site) startMachine() *machine {
	m := &machine{site: s, memory: backupapi.Memory{Root: s.t.TempDir()}, sink: snapshot.File{Directory: s.t.TempDir()}}
	m.config = servertest.Config{CA: s.operators.Cluster.PEM, Extra: s.seal, Storage: "performance_multiplier = 1"}
	m.config.Cert, m.config.Key = s.operators.Cluster.Issue(certtest.Today(), "127.0.0.1", hostname)
	m.server = servertest.Start(s.t, s.binary, &m.config)
	id := node.Identity{NodeID: "first", ClusterName: "prod", CA: string(m.config.CA)}
	m.joiner = cluster.New(cluster.Options{Identity: id, Local: m.config.URL(), Log: slog.New(slog.DiscardHandler)})

	holders := shareapi.Node{Root: m.memory.Root, Data: m.data, Joiner: func() (*cluster.Joiner, error) { return m.joiner, nil }}
	sinks := func() (string, []snapshot.Sink, error) { return "prod", []snapshot.Sink{m.sink}, nil }
	handlers := worker.Handlers{
		operator.Status: m.status, operator.Snapshot: m.snapshot, operator.Survey: m.survey, operator.Restart: m.restart, operator.Reset: m.reset,
	}
	maps.Copy(handlers, holders.Handlers())
	maps.Copy(handlers, backupapi.Archivist{Memory: m.memory, Open: sinks}.Handlers())
	for name, handle := range handlers {
		handlers[name] = func(ctx context.Context, call *worker.Call) (any, error) {
			m.mu.Lock()
			defer m.mu.Unlock()
			return handle(ctx, call)
		}
	}
	s.operators.Nodes = nil
	m.api = s.operators.Start("first", handlers)
	s.address = m.api.Address
	s.useNewComputer()
	return m
}

func (m *machine) data(_ context.Context, q raftdata.Request) (raftdata.State, error) {
	return raftdata.Directory{Path: m.config.Data, Now: time.Now}.Do(q)
}

func (m *machine) status(ctx context.Context, call *worker.Call) (any, error) {
	s := operator.NodeStatus{Node: call.Node, Time: time.Now(), Cluster: "prod", APIAddr: m.config.URL(), GateOpen: true}
	s.Image.FeatureLevel = feature.Oldest
	s.Server.State = string(m.joiner.LocalState(ctx).Condition)
	s.Server.State = strings.NewReplacer(string(cluster.AwaitsKeys), operator.ServerSealed,
		string(cluster.Uninitialized), operator.ServerUninitialized).Replace(s.Server.State)
	s.Backups = m.memory.Status(&node.Snapshot{Every: 6 * time.Hour})
	s.Backups.InStore = m.failingStore
	return s, nil
}

func (m *machine) survey(ctx context.Context, _ *worker.Call) (any, error) {
	state, err := m.data(ctx, raftdata.Request{Step: raftdata.Inspect})
	return messages.Survey{Raft: state}, err
}

func (m *machine) restart(context.Context, *worker.Call) (any, error) {
	m.server.Stop(os.Kill)
	m.server = servertest.Start(m.site.t, m.site.binary, &m.config)
	return messages.Outcome{}, nil
}

func (m *machine) reset(ctx context.Context, call *worker.Call) (any, error) {
	m.resets++
	m.config.Data = ""
	m.api.Identity.Store(&operator.Node{NodeID: call.Node.NodeID + "-reset", BootID: call.Node.BootID})
	return m.restart(ctx, call)
}

func (m *machine) snapshot(ctx context.Context, _ *worker.Call) (any, error) {
	taker := snapshot.Taker{Options: snapshot.Options{
		Source: m, Sinks: []snapshot.Sink{m.sink}, Recipients: []string{m.site.backupKey.Recipient().String()},
		Retention: snapshot.Retention{For: day}, ClusterName: "prod", Server: m.site.product, Now: time.Now, Log: slog.New(slog.DiscardHandler),
	}}
	result := must.Get(taker.Run(ctx, true))
	if m.failingStore {
		result.Sinks = append(result.Sinks, snapshot.SinkResult{Sink: "s3://backups", Error: "access denied"})
	}
	return result, m.memory.NoteRun(result)
}

func (m *machine) State(ctx context.Context) (cluster.SourceState, error) {
	h, err := m.joiner.Server().Health(ctx)
	return cluster.SourceState{Unsealed: true, Active: true, ClusterID: h.ClusterID, Version: h.Version}, err
}

func (m *machine) Open(ctx context.Context) (io.ReadCloser, error) {
	request := vault.Request{Method: http.MethodGet, Path: "sys/storage/raft/snapshot", Token: []byte(m.site.rootToken)}
	return m.joiner.Server().Open(ctx, request, 1<<30)
}
