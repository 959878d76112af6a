package vm

import (
	"bytes"
	"context"
	"crypto"
	"crypto/tls"
	"errors"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/progress"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/reconcile"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/platformtest"
)

const first, second, third = "192.0.2.11", "192.0.2.12", "192.0.2.13"

// model is a directory with its machines and their cluster. It connects to nothing.
type model struct {
	saveFailure error // of the backups on a machine
	clusterdir.Access
	t       *testing.T
	dir     clusterdir.Directory
	product product
	opened  *Provider
	seedKey crypto.Signer
	// automatic makes the model the hypervisor. Otherwise there are scripts.
	automatic   bool
	guests      map[string]*guest // by label, which is also the node's id
	raft        *quorumtest.Cluster
	printed     strings.Builder
	display     *progress.Display // of the last plan
	startTime   time.Duration     // of a node that gets its certificate
	attended    bool
	holdersAway bool // new nodes stay sealed, and do not join
	restarts    int  // of each machine, which then never answers

	signing sync.Mutex // guards guests and raft, because nodes get their certificates while others are asked
}

type guest struct {
	Machine
	files          map[string][]byte
	off, certified bool
	answersFrom    time.Time
	shares         []operator.OutstandingShare
	backups        *operator.BackupStatus
}

func (g *guest) bootstraps() bool { return bytes.Contains(g.files[seed.Config], []byte("bootstrap {")) }

func (g *guest) ticket() string {
	pem := g.files[node.CredentialTicket]
	return nodekey.Fingerprint(must.Get(tls.X509KeyPair(pem, pem)).Leaf)
}

func newModel(t *testing.T, p product) *model {
	m := &model{t: t, dir: clusterdir.Directory(t.TempDir()), product: p, seedKey: must.Get(nodekey.New()), guests: map[string]*guest{}}
	s := clusterdir.Settings{Cluster: "prod", Hostname: "vault.example.net", Server: "vault", Nodes: 3,
		Answers: map[string][]string{hypervisorFlag: {p.name}, machines.AddressFlag: {first + "/24"},
			machines.ClientsFlag: {"192.0.2.0/24"}, machines.OperatorsFlag: {"192.0.2.5"}}}
	draft := must.Get(Platform{}.Draft(s))
	maps.Copy(draft.Files, must.Get(bake.Draft(s, draft.Image)))
	platformtest.AddPublicKeys(draft.Files)
	draft.Files[clusterdir.SeedPublicKey] = must.Get(signature.PublicPEM(m.seedKey.Public()))
	draft.Files["keys/seed.key"] = must.Get(nodekey.Encode(m.seedKey))
	for name, content := range draft.Files {
		must.NoError(t, m.WriteSecret(name, content))
	}
	m.edit(`seed\.key\.age`, "seed.key")
	scope := pki.Scope{Domains: []string{s.Hostname}, Networks: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}}
	_, _, rootErr := pki.CreateRoot(m.dir.Path(clusterdir.KeysDir), "prod", scope, time.Now().AddDate(5, 0, 0))
	_, _, operatorsErr := pki.Create(m.dir.Path(clusterdir.KeysDir), "prod", time.Now().AddDate(5, 0, 0))
	must.NoError(t, errors.Join(rootErr, operatorsErr))
	m.bake()
	return m
}

// withModel runs a test on a simulated clock.
func withModel(t *testing.T, test func(*testing.T, *model)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(t, newModel(t, libvirt)) })
}

func (m *model) bake() {
	for _, name := range []string{"disk." + m.product.format, "secure-boot/db.esl", "secure-boot/db.cer"} {
		must.NoError(m.t, m.WriteSecret(clusterdir.ImageDir+"/"+name, []byte("content of "+name)))
	}
}

func (m *model) Person() (string, operator.Role) { return "alice", operator.Admin }

func (m *model) ReadSecret(name string) ([]byte, error) { return os.ReadFile(m.dir.Path(name)) }

func (m *model) WriteSecret(name string, content []byte) error {
	return errors.Join(os.MkdirAll(filepath.Dir(m.dir.Path(name)), 0o700), os.WriteFile(m.dir.Path(name), content, 0o600))
}

func (m *model) edit(pattern, replacement string) {
	name := m.product.inventoryFile()
	must.NoError(m.t, m.WriteSecret(name, regexp.MustCompile(pattern).ReplaceAll(must.Get(m.ReadSecret(name)), []byte(replacement))))
}

func (m *model) open() *Provider {
	if m.opened == nil || !bytes.Equal(m.opened.Content, must.Get(m.ReadSecret(m.product.inventoryFile()))) {
		m.opened = must.Get(Platform{}.Open(m.dir)).(routedProvider).Provider
	}
	s := m.opened
	if m.automatic {
		s.hypervisor = m
	}
	return s
}

// plan notes a cluster that serves, as up does.
func (m *model) plan(w clusterdir.Options) reconcile.MachinePlan {
	s := m.open()
	live := modelCluster{m, s}
	s.cluster = func(*clusterdir.Run) cluster { return live }
	v := must.Get(live.Observe(m.t.Context()))
	if v.Serves() {
		must.NoError(m.t, m.dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "id" }))
	}
	w.Timeout = time.Minute
	r := &clusterdir.Run{Dir: m.dir, Provider: s, Access: m, Options: w, Output: &m.printed, Say: func(s string) { m.printed.WriteString(s + "\n") }}
	r.Progress = progress.New(&m.printed)
	m.display = r.Progress
	r.Attended = m.attended
	return must.Get(reconcile.PlanMachines(m.t.Context(), r, v, r.Image, live))
}

func (m *model) up(w clusterdir.Options) error {
	work := m.plan(w)
	if work.Blocked != nil {
		return work.Blocked
	}
	for _, s := range platformtest.Actions(work) {
		if s.Check == nil {
			continue
		}
		if err := s.Check(m.t.Context()); err != nil {
			return err
		}
	}
	all := platformtest.Actions(work)
	for i := range all {
		if err := work.Guard.Do(m.t.Context(), all[i:]); err != nil {
			return err
		}
	}
	return nil
}

// scriptsOf returns the paths of the scripts that a run has left to a person.
func (m *model) scriptsOf(err error) (paths []string) {
	m.t.Helper()
	pending, ok := errors.AsType[*clusterdir.Pending](err)
	if !ok {
		m.t.Fatalf("the run does not wait for a person: %v", err)
	}
	for _, task := range pending.Tasks {
		if path, isScript := strings.CutPrefix(strings.Join(task.Commands, ""), "sh "); isScript {
			paths = append(paths, path)
		}
	}
	return paths
}

// obey does what scripts would do.
func (m *model) obey(paths ...string) {
	for _, path := range paths {
		verb, label, _ := strings.Cut(strings.TrimSuffix(filepath.Base(path), ".sh"), "-")
		if verb == "destroy" {
			delete(m.guests, label)
			continue
		}
		all := must.Get(Recorded(m.dir.Path(recordsFile)))
		machine := all[slices.IndexFunc(all, func(m Machine) bool { return m.Label == label })]
		must.Get(m.Create(m.t.Context(), nil, machine, must.Get(m.ReadSecret(scriptsDir+"/"+label+".iso"))))
	}
}

// start brings a new cluster up.
func (m *model) start() {
	if !m.automatic {
		m.obey(m.scriptsOf(m.up(clusterdir.Options{}))...)
	}
	must.NoError(m.t, m.up(clusterdir.Options{}))
	m.requireSettled(3)
}

func (m *model) requireSettled(size int) {
	m.t.Helper()
	work := m.plan(clusterdir.Options{})
	if len(platformtest.Actions(work)) > 0 || work.Blocked != nil || len(m.guests) != size || len(m.raft.Servers) != size {
		m.t.Fatalf("there are %d machines and %d members, and the work is %+v", len(m.guests), len(m.raft.Servers), work)
	}
}

func (m *model) at(address string) *guest {
	for _, g := range m.guests {
		if g.Address == address {
			return g
		}
	}
	return nil
}

func (m *model) switchOff(addresses ...string) {
	for _, address := range addresses {
		m.at(address).off = true
		m.raft.Server(address).Dies = time.Now()
	}
}

func (m *model) Check(context.Context) error { return nil }
func (m *model) Tidy(Machine) error          { return nil }
func (m *model) Console(Machine) string      { return "here" }

func (m *model) LastConsoleLine(Machine) string { return "Mounting /var" }

func (m *model) Restarts(context.Context, Machine) (int, error) { return m.restarts, nil }

func (m *model) State(_ context.Context, machine Machine) (platform.Power, error) {
	switch g := m.guests[machine.Label]; {
	case g == nil:
		return platform.Absent, nil
	case g.off:
		return platform.Off, nil
	}
	return platform.On, nil
}

func (m *model) Create(_ context.Context, _ *clusterdir.Run, machine Machine, image []byte) ([]clusterdir.Task, error) {
	for _, g := range m.guests {
		if g.Address == machine.Address || g.MAC == machine.MAC {
			m.t.Fatalf("%s is created beside %s", machine.Label, g.Label)
		}
	}
	files := must.Get(must.Get(volume.Open(bytes.NewReader(image))).Files())
	m.guests[machine.Label] = &guest{Machine: machine, files: files}
	return nil, seed.Verify(files, []crypto.PublicKey{m.seedKey.Public()})
}

func (m *model) SwitchOn(_ context.Context, _ *clusterdir.Run, machine Machine) error {
	m.guests[machine.Label].off = false
	return nil
}

func (m *model) Destroy(_ context.Context, _ *clusterdir.Run, machine Machine) ([]clusterdir.Task, error) {
	delete(m.guests, machine.Label)
	return nil, nil
}

type modelCluster struct {
	*model
	site *Provider
}

func (c modelCluster) Observe(ctx context.Context) (clusterdir.View, error) {
	v := clusterdir.View{Location: must.Get(c.site.Locate(ctx, nil)), Recoveries: must.Get(c.dir.Record()).Recoveries}
	for _, address := range v.Location.Nodes {
		v.Nodes = append(v.Nodes, must.Get(c.Ask(ctx, v, address)))
	}
	return v, nil
}

func (c modelCluster) SaveBackups(_ context.Context, _ clusterdir.View, n clusterdir.Node) error {
	if n.Answers() && n.Status.Backups != nil {
		return c.saveFailure
	}
	return nil
}

func (c modelCluster) Ask(ctx context.Context, v clusterdir.View, address string) (clusterdir.Node, error) {
	c.signing.Lock()
	defer c.signing.Unlock()
	n := clusterdir.Node{Node: &nodeclient.Node{Address: address + ":9811"}, Name: v.Location.Names[address]}
	switch g := c.at(address); {
	case g == nil || g.off || c.restarts > 0 || time.Now().Before(g.answersFrom):
		n.Err = errors.New("no route")
	case !g.certified && g.ticket() != v.Location.Tickets[address]:
		n.Err = &operator.Error{Message: "unknown node"}
	default:
		n.Status = c.status(ctx, g)
	}
	return n, nil
}

func (c modelCluster) status(ctx context.Context, g *guest) *operator.NodeStatus {
	s := &operator.NodeStatus{Node: operator.Node{NodeID: g.Label}}
	if !g.certified {
		return s
	}
	s.Image.FeatureLevel = feature.Current
	s.Shares.Outstanding = g.shares
	s.Backups = g.backups
	s.Certificate = &operator.Validity{}
	s.ConfigDigest = node.Digest(g.files[seed.Config])
	s.Server.State = operator.ServerUninitialized
	if c.raft != nil && c.raft.Server(g.Address) != nil {
		s.Server.State = operator.ServerStandby
		s.Members = &operator.Members{Current: true, List: must.Get(c.members(ctx))}
	}
	return s
}

func (c modelCluster) certify(_ context.Context, n clusterdir.Node, _ inventory.Machine) error {
	// The nodes start in the order of their addresses, and never at the same moment.
	time.Sleep(c.startTime + time.Duration(netip.MustParseAddr(n.Host()).As4()[3]))
	c.signing.Lock()
	defer c.signing.Unlock()
	g := c.at(n.Host())
	g.certified = true
	switch {
	case g.bootstraps() && must.Get(c.dir.Record()).ClusterID != "":
		c.t.Errorf("%s founds a second cluster", g.Label)
	case g.bootstraps():
		c.raft = quorumtest.New(g.Address)
	case c.raft != nil && !c.holdersAway:
		c.raft.Servers = append(c.raft.Servers, quorumtest.Server{ID: g.Address})
	}
	return nil
}

func (c modelCluster) members(ctx context.Context) ([]operator.Member, error) {
	return listMembers(ctx, c.raft)
}

func (c modelCluster) Login(context.Context) (quorum.API, func(), error) {
	return c.raft, func() {}, nil
}

func requireError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), text) {
		t.Fatalf("the error is %v, and should contain %q", err, text)
	}
}
