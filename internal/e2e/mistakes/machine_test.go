package mistakes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/change"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/agent/operator/link"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// machine is a node of the model. The marks of the operations are real files below its root. The lock of the site
// protects its fields.
type machine struct {
	site        *model
	number      int
	root, host  string
	clusterName string

	id        string
	data      data
	copies    []data
	document  string // its node.hcl is the name of a mistake, or any other text
	validCert bool   // which configure has written
	marked    string // the id that its mark of membership names

	boot       *boot    // nil: it is off, or its firmware runs
	server     *process // nil: it is down
	heartbeats map[string]heartbeat
	starts     int
	powerOns   int

	cutOff, broken bool
	offline        bool // its image cannot use the network
}

// boot is one boot of a machine. It plays systemd and the units that an operation uses. They fail once it has ended.
type boot struct {
	*machine
	ctx      context.Context
	end      context.CancelFunc
	name     string
	node     *change.Node
	handlers worker.Handlers
	requests uint64
	fenced   []netip.Addr // may not connect to the Raft port
	hasAgent bool
}

var errPowerCut = errors.New("the power is cut")

const (
	bootTime  = 15 * time.Second
	startTime = time.Second
)

func (m *machine) on() bool { return m.boot != nil }

func (m *machine) here() operator.Node { return operator.Node{NodeID: m.id, BootID: m.boot.name} }

func (m *machine) path(name string) string { return filepath.Join(m.root, name) }

func (m *machine) has(name string) bool {
	_, err := os.Stat(m.path(name))
	return err == nil
}

func (m *machine) put(name, content string) {
	err := os.MkdirAll(filepath.Dir(m.path(name)), 0o755)
	if err = errors.Join(err, os.WriteFile(m.path(name), []byte(content), 0o644)); err != nil {
		m.site.t.Error(err)
	}
}

// markMember plays the agent, which records that the node has become a member.
func (m *machine) markMember() {
	if m.marked != m.id {
		m.marked = m.id
		m.put(cluster.DefaultStateDir+"/member", fmt.Sprintf(`{"node_id": %q, "cluster_id": %q}`, m.id, m.data.cluster))
	}
}

func (m *machine) powerOff() {
	if m.boot != nil {
		m.boot.end()
	}
	m.boot = nil
	m.server = nil
	m.powerOns++ // A boot that has begun does not go on.
}

func (m *machine) powerOn() {
	m.powerOns++
	attempt := m.powerOns
	m.site.running.Go(func() {
		time.Sleep(bootTime)
		if b := m.begin(attempt); b != nil && b.finishTrial() {
			_ = b.Run(b.ctx, b.node.Server.Unit) // The gate may be closed.
			b.runAgent()
		}
	})
}

// begin boots the machine as far as the operator's API.
func (m *machine) begin(attempt int) *boot {
	m.site.mu.Lock()
	defer m.site.mu.Unlock()
	if attempt != m.powerOns {
		return nil
	}
	b := &boot{machine: m, name: fmt.Sprint("boot-", attempt)}
	b.ctx, b.end = context.WithCancel(context.Background())
	b.node = &change.Node{
		Root: m.root, Server: server.Products[0], Units: b, Data: b.raftData, Joiner: b.joiner, Limits: change.DefaultLimits,
		Firewall: b, AgentPort: agentPort,
		Connect: func(_ context.Context, e link.Endpoint) link.Link { return m.site.connect(m, e) },
		Reached: func(string) error { return b.locked(func() error { return nil }) },
	}
	b.handlers = b.node.Handlers()
	b.handlers[operator.Status] = worker.Handle(b.status)
	b.handlers[operator.Probe] = func(context.Context, *worker.Call) (any, error) { return diagnose.ProbeResult{}, nil }
	if m.site.keys != nil {
		b.addCustody()
	}
	m.boot = b
	m.load()
	if err := errors.Join(os.RemoveAll(m.path("/run")), m.configure()); err != nil {
		m.site.t.Error(err)
	}
	return b
}

// locked changes the machine, unless its power has been cut.
func (b *boot) locked(do func() error) error {
	b.site.mu.Lock()
	defer b.site.mu.Unlock()
	if b.ctx.Err() != nil {
		return errPowerCut
	}
	return do()
}

func (b *boot) joiner() (j *cluster.Joiner, _ error) {
	err := b.locked(func() error {
		id := node.Identity{NodeID: b.id, ClusterName: b.clusterName, APIAddr: "https://" + b.host + ":8200",
			ClusterAddr: "https://" + b.raftAddress(), Seal: "transit"}
		if b.site.Shamir {
			id.Seal = "shamir"
		}
		for _, other := range b.site.machines[:b.site.stranger()] {
			if b.number != b.site.stranger() {
				id.Join.Leaders = append(id.Join.Leaders, node.Leader{Address: "https://" + other.host + ":8200"})
			}
		}
		j = cluster.New(cluster.Options{Identity: id, Local: id.APIAddr, StateDir: b.path(cluster.DefaultStateDir),
			Session: cluster.NewSession(reference.NewSecret([]byte("token")), nil, nil), Transport: transport(b.serverAPI),
			Log: slog.New(slog.DiscardHandler)})
		return nil
	})
	return j, err
}

func (b *boot) status(context.Context, *worker.Call, struct{}) (s operator.NodeStatus, _ error) {
	err := b.locked(func() (err error) {
		s = operator.NodeStatus{Node: b.here(), Cluster: b.clusterName, Members: &operator.Members{Current: b.follows()}}
		s.Image.FeatureLevel = feature.Current
		for _, p := range b.data.members {
			host, _, _ := net.SplitHostPort(p.Address)
			s.Members.List = append(s.Members.List, operator.Member{NodeID: p.ID, Host: host, Voter: !p.NonVoter})
		}
		s.Recoveries, err = leftout.Read(b.path(leftout.Path))
		return err
	})
	return s, err
}

// raftData plays hostcheck-raft@.service.
func (b *boot) raftData(_ context.Context, q raftdata.Request) (s raftdata.State, _ error) {
	err := b.locked(func() error {
		if q.Step != raftdata.Inspect && b.server != nil {
			return errors.New("the server is still running")
		}
		switch q.Step {
		case raftdata.Recover:
			b.site.recovered = true
			b.copies = append(b.copies, b.data)
			b.data.leftOut = b.inspect().Leaving(q.Peers)
			b.data.peers = q.Peers
		case raftdata.SetAside:
			b.copies = append(b.copies, b.data)
			b.data = data{}
		case raftdata.Destroy:
			b.copies = nil
			b.data = data{}
		}
		s = b.inspect()
		return nil
	})
	return s, err
}

func (m *machine) inspect() raftdata.State {
	s := raftdata.State{Last: m.data.last(), Members: m.data.members, Removed: m.data.removed, LeftOut: m.data.leftOut}
	if m.data.peers != nil {
		s.Pending = true
		s.Members = m.data.peers
	}
	for _, c := range m.copies {
		s.Copies = append(s.Copies, raftdata.Copy{Last: c.last()})
	}
	return s
}

// The files in which hostcheck configure and a reload meet.
const (
	trialPath       = "/run/hostcheck/trial.json"
	documentPath    = "/run/hostcheck/node.hcl"
	fingerprintPath = "/run/hostcheck/server.sha256"
)

// configure plays hostcheck configure, but checks nothing, so that only the proof of a reload protects the node.
func (m *machine) configure() error {
	if !m.has(configure.NodeIDPath) {
		m.site.ids++
		m.id = fmt.Sprintf("node-%d-%d", m.number, m.site.ids)
		m.put(configure.NodeIDPath, m.id)
	}
	var kept struct{ Content []byte }
	var trial configure.Trial
	m.readJSON(node.KeptConfigPath, &kept)
	onTrial := m.readJSON(trialPath, &trial)
	m.document = "source"
	m.validCert = m.site.validCerts
	switch {
	case trial.Reverted:
		m.document = string(trial.Previous)
		m.validCert = true
	case trial.Sent != nil:
		m.document = string(trial.Sent)
	case kept.Content != nil && !trial.Forget:
		m.document = string(kept.Content)
	default:
		trial.FromSource = true
	}
	m.put(documentPath, m.document)
	m.put(fingerprintPath, strings.Replace(m.document, string(wrongFirewall), "source", 1)) // It needs no restart.
	if !onTrial {
		return nil
	}
	trial.Source = "the source's digest"
	content, err := json.Marshal(trial)
	m.put(trialPath, string(content))
	return err
}

func (m *machine) readJSON(name string, value any) (found bool) {
	content, err := os.ReadFile(m.path(name))
	return err == nil && json.NewDecoder(strings.NewReader(string(content))).Decode(value) == nil
}

func (b *boot) Run(ctx context.Context, unit string) error {
	if unit != b.node.Server.Unit {
		return b.locked(b.configure)
	}
	_, _ = b.node.HoldIfLeftOut(ctx) // As in hostcheck-return.service, a doubt does not keep the server down.
	time.Sleep(startTime)
	return b.locked(func() error {
		switch {
		case b.server != nil:
			return nil
		case b.has(node.HeldPath) || b.has(node.ResetPath):
			return errors.New("the gate is closed")
		case b.broken || b.document == string(wrongSeal):
			return errors.New("the server has failed")
		}
		b.starts++
		b.server = &process{started: time.Now(), connections: map[*process]bool{}, validCert: b.validCert}
		return nil
	})
}

func (b *boot) Stop(_ context.Context, unit string) error {
	if unit != b.node.Server.Unit {
		return nil
	}
	return b.locked(func() error {
		for _, leader := range b.site.machines {
			if !leader.isLeader() || b.isLeftOut() {
				continue
			}
			// No check can exclude an election between a recovery's search for an active node and its stop. The recovery
			// then goes on, and the other rules still apply to its result.
			const searchTime = 10 * time.Second
			if b.has(node.HeldPath) && time.Since(leader.server.elected) < searchTime {
				continue
			}
			rest := slices.DeleteFunc(leader.peers(), func(m *machine) bool { return m == b.machine })
			if leader.isQuorum(leader.peers()) && !leader.isQuorum(rest) {
				b.site.lapse("outage: the stop of machine %d has cost the quorum", b.number)
			}
		}
		b.server = nil
		return nil
	})
}

func (b *boot) Restart(context.Context, string) error { return nil }

func (b *boot) Reload(context.Context, string) error {
	return b.locked(func() error {
		if b.server != nil {
			b.server.validCert = b.validCert
		}
		return nil
	})
}

func (b *boot) Running(_ context.Context, unit string) (running bool, _ error) {
	err := b.locked(func() error {
		running = unit == b.node.Server.Unit && b.server != nil
		return nil
	})
	return running, err
}

func (b *boot) Reboot(context.Context) error {
	return b.locked(func() error {
		b.powerOff()
		b.powerOn()
		return nil
	})
}
