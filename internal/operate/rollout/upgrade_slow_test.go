//go:build slow

package rollout

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// program is a server's program and the root hash of the image that it stands for.
type program struct{ binary, root string }

// TestUpgrade replaces three servers by those of the next release while a client writes and reads. Then a server of the old release may not join any more.
func TestUpgrade(t *testing.T) {
	for _, product := range []string{"vault", "openbao"} {
		t.Run(product, func(t *testing.T) {
			to := servertest.Binary(t, servertest.Products[product])
			from := servertest.Previous(t, product)
			upgrade(t, product == "openbao", program{from, oldRoot}, program{to, newRoot})
		})
	}
}

func upgrade(t *testing.T, openbao bool, from, to program) {
	f := newFleet(t, openbao)
	first := f.start(from)
	f.initialize(first)
	for range 2 {
		if err := f.join(t.Context(), f.start(from)); err != nil {
			t.Fatal(err)
		}
	}
	old := f.version(first)

	using, stop := context.WithCancel(t.Context())
	defer stop()
	written := make(chan int)
	go func() { written <- f.use(using) }()
	source := &observed{Source: f.source(first), t: t}
	err := (&Rollout{
		Cluster: source, Target: Target{Root: to.root, Version: "2.0.0"}, Size: 3, Timeout: 10 * time.Minute, Interval: 500 * time.Millisecond,
		Print: func(line string) { t.Log(line) },
		Replace: func(ctx context.Context, gone Member) error {
			f.stop(gone.Host)
			return f.join(ctx, f.start(to))
		},
	}).Apply(t.Context())
	stop()
	n := <-written
	if err != nil {
		t.Fatal(err)
	}
	if source.removed != 3 || n == 0 {
		t.Errorf("%d nodes were replaced during %d writes", source.removed, n)
	}
	for _, m := range f.running() {
		if v := f.version(m); v == old {
			t.Errorf("%s still runs %s", m.id, v)
		}
	}
	for i := range n {
		if err := f.read(t.Context(), i+1); err != nil {
			t.Fatalf("write %d of %d was acknowledged: %v", i+1, n, err)
		}
	}
	t.Logf("from %s to %s during %d writes", old, f.version(f.running()[0]), n)

	if err := f.join(t.Context(), f.start(from)); err == nil || !strings.Contains(hints.Render(err), "which is older") {
		t.Errorf("a server of the old release joins: %v", err)
	}
}

// observed checks the order of a rollout.
type observed struct {
	*Source
	t       *testing.T
	removed int
}

func (o *observed) Write(ctx context.Context, path string, body, out any) error {
	if path == "sys/step-down" && o.removed < 2 {
		o.t.Error("the active node steps down although standbys have the old release")
	}
	err := o.Source.Write(ctx, path, body, out)
	if err == nil && strings.HasSuffix(path, "/remove-peer") {
		o.removed++
	}
	return err
}

// fleet is a cluster of servers on loopback. Each has an address of its own, and the same ports.
type fleet struct {
	t                   *testing.T
	openbao             bool
	ca                  *certtest.CA
	api, cluster, agent int
	key, token          string
	initialized         chan struct{}

	mu    sync.Mutex
	nodes []*machine // by the last byte of their address
}

// machine is a server, and an agent that only reports the image.
type machine struct {
	id, ip, dir string
	client      *vault.Client
	process     *proctest.Process
	agent       *httptest.Server
	stopped     bool
}

func newFleet(t *testing.T, openbao bool) *fleet {
	f := &fleet{t: t, openbao: openbao, ca: certtest.NewCA(t, certtest.Today()), initialized: make(chan struct{})}
	f.api = porttest.Reserve(t)
	f.cluster = porttest.Reserve(t)
	f.agent = porttest.Reserve(t)
	return f
}

func (f *fleet) transport() *http.Client {
	return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: certificates.Pool(f.ca.PEM)}}}
}

func (m *machine) url(port int) string {
	return "https://" + net.JoinHostPort(m.ip, strconv.Itoa(port))
}

// start starts a server with an empty disk.
func (f *fleet) start(r program) *machine {
	t := f.t
	m := &machine{dir: t.TempDir()}
	f.mu.Lock()
	m.id, m.ip = fmt.Sprintf("node-%d", len(f.nodes)+1), fmt.Sprintf("127.0.0.%d", len(f.nodes)+2)
	f.nodes = append(f.nodes, m)
	f.mu.Unlock()

	certificate, key := f.ca.Issue(certtest.Today(), m.ip)
	config := fmt.Sprintf(`api_addr     = %q
cluster_addr = %q
%s
storage "raft" {
  path                   = "%s/data"
  node_id                = %q
  performance_multiplier = 10
}
listener "tcp" {
  address         = "%s:%d"
  cluster_address = "%s:%d"
  tls_cert_file   = "%s/tls.crt"
  tls_key_file    = "%s/tls.key"
}
`, m.url(f.api), m.url(f.cluster), map[bool]string{true: "disable_standby_reads = true", false: "disable_mlock = true"}[f.openbao], m.dir, m.id,
		m.ip, f.api, m.ip, f.cluster, m.dir, m.dir)
	for name, content := range map[string]string{"tls.crt": string(certificate), "tls.key": string(key), "server.hcl": config} {
		if err := os.WriteFile(filepath.Join(m.dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(filepath.Join(m.dir, "data"), 0o700); err != nil {
		t.Fatal(err)
	}
	var err error
	if m.client, err = vault.NewClient(&vault.Config{Address: m.url(f.api), HttpClient: f.transport(), Timeout: 30 * time.Second}); err != nil {
		t.Fatal(err)
	}
	m.client.SetToken(f.token)

	m.process = servertest.Run(t, r.binary, filepath.Join(m.dir, "server.hcl"))
	t.Cleanup(func() { f.stop(m.ip) })
	f.serveReport(m, r.root)
	go f.unseal(m)
	return m
}

// serveReport is the node's agent: the host passes.
func (f *fleet) serveReport(m *machine, root string) {
	pair, err := tls.LoadX509KeyPair(filepath.Join(m.dir, "tls.crt"), filepath.Join(m.dir, "tls.key"))
	if err != nil {
		f.t.Fatal(err)
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(m.ip, strconv.Itoa(f.agent)))
	if err != nil {
		f.t.Fatal(err)
	}
	m.agent = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(report.Document{Schema: report.Schema, Stage: control.StageRun, Verdict: check.Pass, Host: report.Host{ImageID: "node", RootHash: root}})
	}))
	m.agent.Listener.Close()
	m.agent.Listener, m.agent.TLS = listener, &tls.Config{Certificates: []tls.Certificate{pair}}
	m.agent.StartTLS()
}

// unseal does what key holders do, after each start.
func (f *fleet) unseal(m *machine) {
	select {
	case <-f.initialized:
	case <-f.t.Context().Done():
	}
	for f.t.Context().Err() == nil {
		if s, err := m.client.Sys().SealStatus(); err == nil && s.Initialized && s.Sealed {
			_, _ = m.client.Sys().Unseal(f.key) // tried again
		}
		time.Sleep(500 * time.Millisecond)
	}
}

// stop takes a machine's power.
func (f *fleet) stop(ip string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range f.nodes {
		if m.ip == ip && !m.stopped {
			m.stopped = true
			m.process.Stop(os.Kill)
			m.agent.Close()
		}
	}
}

func (f *fleet) running() []*machine {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(f.nodes), func(m *machine) bool { return m.stopped })
}

func (f *fleet) initialize(m *machine) {
	client := servertest.NewClient(m.url(f.api), f.ca.PEM)
	f.key = client.Initialize(f.t)
	f.token = client.Token
	m.client.SetToken(f.token)
	close(f.initialized)
	eventually.Succeeds(f.t, "the first server is active", time.Minute, func() error { return m.client.Sys().Mount("kv", &vault.MountInput{Type: "kv"}) })
	if _, err := m.client.Logical().Write("sys/storage/raft/autopilot/configuration", map[string]any{"server_stabilization_time": "1s"}); err != nil {
		f.t.Fatal(err)
	}
}

// join makes the node's agent join its server to the others.
func (f *fleet) join(ctx context.Context, m *machine) error {
	id := node.Identity{NodeID: m.id, APIAddr: m.url(f.api), ClusterAddr: m.url(f.cluster), CA: string(f.ca.PEM)}
	for _, other := range f.running() {
		if other != m {
			id.Join.Leaders = append(id.Join.Leaders, node.Leader{Address: other.url(f.api)})
		}
	}
	passes := func(context.Context) error { return nil }
	return cluster.New(cluster.Options{
		Identity: id, Local: m.url(f.api), LocalName: m.ip, NonVoters: f.openbao, Session: cluster.NewSession(reference.NewSecret([]byte(f.token)), nil, nil),
		StateDir: m.dir, LockPath: filepath.Join(m.dir, "join.lock"), CheckBoot: passes, CheckRun: passes, Log: slog.New(slog.DiscardHandler),
	}).Once(ctx)
}

func (f *fleet) source(m *machine) *Source {
	return &Source{Client: m.client, Agents: f.transport(), APIPort: f.api, AgentPort: f.agent}
}

func (f *fleet) version(m *machine) string {
	h, err := m.client.Sys().Health()
	if err != nil {
		f.t.Fatal(err)
	}
	return h.Version
}

// use writes one value after the other and reads each back, until the context ends. It returns how many there are.
func (f *fleet) use(ctx context.Context) (n int) {
	for ; ; n++ {
		err := f.try(ctx, func(c *vault.Client) error {
			_, err := c.Logical().WriteWithContext(ctx, fmt.Sprintf("kv/%d", n+1), map[string]any{"n": n + 1})
			return err
		})
		if err == nil {
			err = f.read(ctx, n+1)
		}
		if ctx.Err() != nil {
			return n
		}
		if err != nil {
			f.t.Errorf("value %d: %v", n+1, err)
			return n
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func (f *fleet) read(ctx context.Context, n int) error {
	return f.try(ctx, func(c *vault.Client) error {
		secret, err := c.Logical().ReadWithContext(ctx, fmt.Sprintf("kv/%d", n))
		if err == nil && secret == nil {
			err = errors.New("it is lost")
		}
		return err
	})
}

// try sends a request to each server until one responds, as a client behind a load balancer does. An election on a busy machine has three minutes.
func (f *fleet) try(ctx context.Context, request func(*vault.Client) error) error {
	for end := time.Now().Add(3 * time.Minute); ; {
		var err error
		for _, m := range f.running() {
			if err = request(m.client); err == nil || ctx.Err() != nil {
				return err
			}
		}
		if time.Now().After(end) {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}
