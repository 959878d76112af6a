package agent

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// auditedCluster is real servers with a file audit device, and the parts of their agents that send requests. The agents have the policy of the first
// release. Their clock is the test's, so that an hour takes seconds.
type auditedCluster struct {
	t        testing.TB
	servers  []*servertest.Server
	agents   []*auditedAgent
	baseline *baseline.Baseline // the controls of stage member
	log      string             // the audit log
	read     int64              // bytes of it that are counted
	mu       sync.Mutex
	ahead    time.Duration // of the agents' clock

	quietSince atomic.Pointer[time.Time] // nil: the cluster is busy
}

type auditedAgent struct {
	*Agent
	api    *host.API
	joiner *cluster.Joiner
}

func (c *auditedCluster) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Add(c.ahead)
}

func newAuditedCluster(t testing.TB, nodes, tokens int) *auditedCluster {
	c := &auditedCluster{t: t, log: filepath.Join(t.TempDir(), "audit.log"), baseline: checktest.Compile(t, checktest.Profile())}
	c.baseline.Controls = slices.DeleteFunc(c.baseline.Controls, func(c control.Control) bool { return c.Stage != control.StageMember })
	creds := nodetest.Credentials(certtest.NewCA(t, certtest.Today()), "", "vault.nodes.example.net", "127.0.0.1")
	first := startServer(t, servertest.Variable(), "127.0.0.1", "node-0", creds)
	key := first.Initialize(t)
	first.Unseal(t, key)
	eventually.True(t, "it is active", time.Minute, func() bool { return first.Health(t, "") == http.StatusOK })
	policy, err := os.ReadFile("../cluster/bootstrap/testdata/released/strongroom-agent.hcl")
	if err != nil {
		t.Fatal(err)
	}
	first.Write(t, "sys/policies/acl/strongroom-agent", map[string]string{"policy": string(policy)}, nil)
	first.Write(t, "sys/auth/cert", map[string]string{"type": "cert"}, nil)
	first.Write(t, "auth/cert/certs/strongroom-node", map[string]any{"certificate": string(creds.CA), "token_policies": "strongroom-agent",
		"token_no_default_policy": true, "token_ttl": "1h", "token_max_ttl": "24h"}, nil)
	createTokens(t, first, tokens)
	c.servers = append(c.servers, first)
	for i := 1; i < nodes; i++ {
		s := startServer(t, servertest.Variable(), "127.0.0.1", fmt.Sprint("node-", i), creds)
		s.Write(t, "sys/storage/raft/join", map[string]string{"leader_api_addr": first.URL, "leader_ca_cert": string(creds.CA)}, nil)
		s.Unseal(t, key)
		c.servers = append(c.servers, s)
	}
	credentials := nodetest.WriteCredentials(t, creds)
	for i, s := range c.servers {
		id := node.Identity{NodeID: fmt.Sprint("node-", i), CA: string(creds.CA), APIAddr: s.URL, Join: node.Join{Leaders: []node.Leader{{Address: first.URL}}}}
		c.agents = append(c.agents, c.startAgent(s, id, credentials))
	}
	first.Write(t, "sys/audit/file", map[string]any{"type": "file", "options": map[string]string{"file_path": c.log}}, nil)
	c.grown()
	return c
}

func createTokens(t testing.TB, s *servertest.Server, n int) {
	const clients = 50
	s.HTTP.Transport.(*http.Transport).MaxIdleConnsPerHost = clients
	var all sync.WaitGroup
	for range clients {
		all.Go(func() {
			for range n / clients {
				s.Write(t, "auth/token/create-orphan", map[string]any{"policies": []string{"default"}, "ttl": "24h"}, nil)
			}
		})
	}
	all.Wait()
}

// startAgent returns when the node is a voter. Its joiner keeps watching.
func (c *auditedCluster) startAgent(s *servertest.Server, id node.Identity, credentials string) *auditedAgent {
	log := slog.New(slog.DiscardHandler)
	session := cluster.NewSession(reference.Secret{}, func() *node.Auth { return &node.Auth{Method: "cert", Mount: "cert", Role: "strongroom-node"} }, certificateOf(credentials))
	session.Now = c.now
	session.Quiet = func(asked time.Time) bool {
		since := c.quietSince.Load()
		return since != nil && asked.After(*since)
	}
	api, member := NewMember(credentials, s.URL, session, log)
	api.SearchInBackground()
	o := JoinOptions(id, servertest.Product(), s.URL, credentials, session, log)
	passes := func(context.Context) error { return nil }
	o.CheckBoot, o.CheckRun, o.Report, o.Restart = passes, passes, func(cluster.Status) {}, nil
	o.StateDir, o.LockPath = c.t.TempDir(), filepath.Join(c.t.TempDir(), "lock")
	a := &auditedAgent{&Agent{Options: Options{Member: member, Session: session, Log: log}}, api, cluster.New(o)}
	var running sync.WaitGroup
	running.Go(func() { a.joiner.Run(c.t.Context()) })
	c.t.Cleanup(running.Wait)
	eventually.Succeeds(c.t, id.NodeID+" is a voter", 15*time.Minute, func() error {
		if status := a.joiner.Status(); status.State != cluster.Ready || !status.Voter {
			return fmt.Errorf("%+v", status)
		}
		return nil
	})
	return a
}

// verify runs the controls of stage member, and returns the outcome of the one about root tokens.
func (c *auditedCluster) verify(api *host.API, stage control.Stage) control.Outcome {
	h, err := host.Live(host.LiveOptions{Root: filepath.Dir(c.log), API: api})
	if err != nil {
		c.t.Fatal(err)
	}
	defer h.Close()
	results := check.Run(c.t.Context(), c.baseline, "", h, stage, check.Options{}).Controls
	return results[slices.IndexFunc(results, func(r check.ControlResult) bool { return r.Control.ID == "api-root-tokens-none" })].Outcome
}

// run lets the agents work for some time, while Prometheus scrapes each /metrics/server once a minute. It returns what each has last said of root tokens.
func (c *auditedCluster) run(d time.Duration) []control.Outcome {
	outcomes := make([]control.Outcome, len(c.agents))
	for passed := time.Duration(0); passed < d; passed += DefaultInterval {
		began := time.Now()
		for i, a := range c.agents {
			outcomes[i] = c.verify(a.api, a.stage(c.t.Context()))
			a.joiner.Retry() // its look at the server, every ten seconds
			if passed%time.Minute == 0 {
				eventually.Succeeds(c.t, "the metrics are scraped", time.Minute, func() error {
					page, err := a.api.Metrics(c.t.Context())
					if err != nil {
						return err
					}
					defer page.Close()
					_, err = io.Copy(io.Discard, page)
					return err
				})
			}
		}
		c.mu.Lock()
		c.ahead += DefaultInterval - time.Since(began)
		c.mu.Unlock()
	}
	return outcomes
}

// grown returns by how many bytes the audit log has grown since the last call, and logs their paths.
func (c *auditedCluster) grown() int64 {
	all, err := os.ReadFile(c.log)
	if err != nil {
		c.t.Fatal(err)
	}
	added := all[c.read:]
	c.read = int64(len(all))
	sizes := map[string]int{}
	for line := range bytes.Lines(added) {
		var entry struct{ Request struct{ Path string } }
		_ = json.Unmarshal(line, &entry)
		sizes[entry.Request.Path] += len(line)
	}
	var parts []string
	for _, path := range slices.Sorted(maps.Keys(sizes)) {
		parts = append(parts, fmt.Sprint(path, " ", sizes[path]))
	}
	c.t.Logf("audit log: %d bytes: %s", len(added), strings.Join(parts, ", "))
	return int64(len(added))
}

func TestAgentFindsRootTokenAndNoticesItsRevocation(t *testing.T) {
	c := newAuditedCluster(t, 1, 50)
	// A search takes real time, which the simulated clock does not leave it.
	outcomeAfter := func(d time.Duration) control.Outcome {
		got := c.run(d)[0]
		eventually.True(t, "the search has ended", time.Minute, func() bool {
			if got == control.Pending {
				got = c.verify(c.agents[0].api, control.StageMember)
			}
			return got != control.Pending
		})
		return got
	}
	if got := outcomeAfter(time.Minute); got != control.Fail {
		t.Errorf("with the root token: %s", got)
	}
	c.servers[0].Write(t, "auth/token/revoke-self", nil, nil)
	if got := outcomeAfter(6 * time.Minute); got != control.Pass {
		t.Errorf("after its revocation: %s", got)
	}
}
