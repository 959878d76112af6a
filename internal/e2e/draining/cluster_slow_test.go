//go:build slow

package draining

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-systemd/v22/journal"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

const patience = 2 * time.Minute

// testCluster has real servers, each with an agent. Only systemd and the verification of the host are imitated.
type testCluster struct {
	members     []*member
	credentials node.Credentials
	token       string
	agents      *http.Client
	source      *rollout.Source
}

// member is a node. It implements [agent.Units].
type member struct {
	id       string
	server   *servertest.Server
	agentURL string
	agents   *http.Client
	options  agent.Options
	identity node.Identity
	refused  atomic.Int64 // connections from the balancer
}

func newCluster(t *testing.T, product server.Product, size int) *testCluster {
	var hosts []string
	for i := range size {
		hosts = append(hosts, fmt.Sprint("127.0.0.", i+1))
	}
	c := &testCluster{credentials: nodetest.Credentials(certtest.NewCA(t, certtest.Today()), "", hosts...)}
	trust := &tls.Config{RootCAs: certificates.Pool(c.credentials.CA)}
	c.agents = &http.Client{Transport: &http.Transport{TLSClientConfig: trust}, Timeout: 5 * time.Second}
	_, agentPort, _ := net.SplitHostPort(porttest.Address(t, hosts[0]))

	var key string
	var join node.Join
	for i, host := range hosts {
		m := &member{id: fmt.Sprint("node-", i+1), agentURL: "https://" + net.JoinHostPort(host, agentPort), agents: c.agents}
		config := &servertest.Config{
			NodeID: m.id, API: porttest.Address(t, host), Cluster: porttest.Address(t, host),
			Cert: c.credentials.Cert, Key: c.credentials.Key.Reveal(), CA: c.credentials.CA,
			Storage: "performance_multiplier = 1", Extra: `cluster_name = "prod"`,
		}
		m.server = servertest.Start(t, servertest.Binary(t, servertest.Products[product.ID]), config)
		m.identity = node.Identity{NodeID: m.id, ClusterName: "prod", APIAddr: config.URL(), ClusterAddr: "https://" + config.Cluster,
			Seal: "shamir", CA: string(c.credentials.CA)}
		m.options.Listen = net.JoinHostPort(host, agentPort)
		c.members = append(c.members, m)
		join.Leaders = append(join.Leaders, node.Leader{Address: config.URL()})
		if i == 0 {
			key = m.server.Activate(t)
			continue
		}
		m.server.Write(t, "sys/storage/raft/join", map[string]string{"leader_api_addr": c.members[0].server.URL, "leader_ca_cert": m.identity.CA}, nil)
		m.server.Unseal(t, key)
	}
	first := c.members[0].server
	c.token = first.Token
	first.Write(t, "sys/mounts/written", map[string]string{"type": "kv"}, nil)
	first.Write(t, "sys/mounts/strongroom", map[string]string{"type": "kv-v2"}, nil)
	c.source = &rollout.Source{Client: c.client(t, first.URL), Agents: c.agents, AgentPort: must.Get(strconv.Atoi(agentPort))}
	eventually.True(t, "all members are voters", patience, func() bool {
		s, err := quorum.GetState(t.Context(), c.source)
		voters := 0
		for _, m := range s.Members {
			if m.Voter && m.Healthy {
				voters++
			}
		}
		return err == nil && voters == size
	})
	var health struct {
		ID string `json:"cluster_id"`
	}
	first.Call(t, http.MethodGet, "sys/health", nil, &health)
	for _, m := range c.members {
		m.identity.Join = join
		c.startAgent(t, product, m, health.ID)
	}
	for _, m := range c.members {
		eventually.True(t, m.id+" is healthy", patience, func() bool { return m.health() == http.StatusOK })
	}
	return c
}

func (c *testCluster) startAgent(t *testing.T, product server.Product, m *member, clusterID string) {
	dir := t.TempDir()
	var log proctest.Log
	passing := func(stage control.Stage) *report.Document {
		return &report.Document{Schema: report.Schema, Stage: stage, Verdict: check.Pass, Summary: map[string]int{}}
	}
	m.options = agent.Options{
		Verify:      func(_ context.Context, stage control.Stage) (*report.Document, error) { return passing(stage), nil },
		Server:      product,
		Session:     cluster.NewSession(reference.NewSecret([]byte(c.token)), nil, nil),
		Identity:    filepath.Join(dir, "identity.json"),
		StateDir:    dir,
		Units:       m,
		Exporter:    telemetry.NewExporter(telemetry.Build{}),
		Journal:     telemetry.NewJournal(func(string, journal.Priority, map[string]string) error { return nil }),
		Credentials: nodetest.WriteCredentials(t, c.credentials),
		Listen:      m.options.Listen,
		ReportPath:  filepath.Join(dir, "report.json"),
		ServerAddr:  m.server.URL,
		Interval:    agent.DefaultInterval,
		Notify:      func(string) error { return nil },
		Log:         slog.New(hints.NewTextHandler(&log, nil)),
	}
	must.NoError(t, os.WriteFile(m.options.Identity, must.Get(json.Marshal(m.identity)), 0o600))
	must.NoError(t, telemetry.WriteReport(m.options.ReportPath, passing(control.StageBoot)))
	must.NoError(t, cluster.ExpectCluster(dir, m.id, clusterID))
	ended := make(chan error, 1)
	go func() { ended <- agent.Run(t.Context(), m.options) }()
	t.Cleanup(func() {
		must.NoError(t, <-ended)
		if t.Failed() {
			t.Logf("the agent of %s:\n%s", m.id, log.String())
		}
	})
}

// joiner is that of hostcheck leave.
func (m *member) joiner() *cluster.Joiner {
	a := m.options
	o := agent.JoinOptions(m.identity, a.Server, a.ServerAddr, a.Credentials, a.Session, a.Log)
	o.StateDir = a.StateDir
	o.Drain = agent.DrainThrough(m.agentURL, a.Credentials)
	return cluster.New(o)
}

// health returns the status of /healthz, or 0.
func (m *member) health() int {
	response, err := m.agents.Get(m.agentURL + "/healthz")
	if err != nil {
		return 0
	}
	response.Body.Close()
	return response.StatusCode
}

func (m *member) State(_ context.Context, name string) (agent.Unit, error) {
	if name == m.options.Server.Unit && m.server.Running() {
		return agent.Unit{Load: "loaded", Active: "active"}, nil
	}
	return agent.Unit{Load: "loaded", Active: "inactive"}, nil
}

func (m *member) Start(_ context.Context, name string) error {
	return fmt.Errorf("%s is not to be started", name)
}

func (m *member) Stop(ctx context.Context, _ string) error {
	go m.server.Stop(os.Interrupt)
	for range wait.Every(50 * time.Millisecond).Attempts(ctx) {
		if !m.server.Running() {
			return nil
		}
	}
	return ctx.Err()
}

func (m *member) Kill(context.Context, string) error {
	m.server.Stop(os.Kill)
	return nil
}
