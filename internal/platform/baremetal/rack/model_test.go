package rack

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// This file is a model of a rack for the simulated clock: hardware, BMCs, installers, nodes and their cluster. It knows
// the truth that the inventory may misstate, and notes each harm at the moment when it is done.

// The kinds of harm.
const (
	harmDisk     = "disk"
	harmQuorum   = "quorum"
	harmCluster  = "second cluster"
	harmFirmware = "firmware"
	harmPower    = "power"
	harmSuccess  = "false success"
	harmMember   = "member lost"
	harmCopies   = "too few copies"
	harmRefusal  = "needless failure"
)

type world struct {
	mu       sync.Mutex
	began    time.Time
	story    []string
	harms    map[string]bool
	running  sync.WaitGroup
	serial   int
	machines []inventory.Machine // the right inventory
	hosts    []*host
	raft     *quorumtest.Cluster
	names    map[string]string // of the members' machines, by node id
	server   *server           // that has the installers' port

	holdersAway      bool // new nodes stay sealed, and do not join
	ignoresHTTPBoot  bool // all firmware does
	recordsLackDisks bool
	targets          []string // the machines that an operator means to erase
	abandoned        bool     // an operator has waived the quorum
	// blindCuts is how many nodes may be restarted by mistake, because nothing can reveal their hardware. blindQuorum
	// says that not even the cluster's state can warn of that.
	blindCuts   int
	blindQuorum bool
	movedDisks  bool // a limit in docs/standalone/metal.md#install-a-rack: firmware that enforces Secure Boot changes before a moved disk is seen
}

type host struct {
	label, mac, uuid string
	delay            time.Duration // of its firmware
	stranger         bool
	listed           []string // the MAC addresses that its BMC lists
	disk             *platter

	secureBoot, trusts bool
	armed              bool
	method             redfish.Method
	cut                context.CancelFunc // nil while it is off
	runs               string             // "firmware", "installer", "node", "system" or nothing
	cutOff             bool               // from the operators, and not from the cluster
}

// platter is a disk.
type platter struct {
	foreign, unfinished bool
	name, id, nodeID    string // of its node, if it has one
	config              []byte
	joined              bool
	secrets             bool // also where no partition table leads to them
}

func (w *world) note(format string, args ...any) {
	w.story = append(w.story, fmt.Sprintf("%7s ", time.Since(w.began).Round(time.Second))+fmt.Sprintf(format, args...))
}

func (w *world) harm(kind, format string, args ...any) {
	w.harms[kind] = true
	w.note("HARM ("+kind+"): "+format, args...)
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) newNode(name string, config []byte) *platter {
	w.serial++
	return &platter{name: name, config: config, secrets: true, id: fmt.Sprint("disk-", w.serial),
		nodeID: fmt.Sprintf("%s-%d", name, w.serial)}
}

func (w *world) isMember(d *platter) bool { return d.nodeID != "" && w.raft.Server(d.nodeID) != nil }

// hostOf returns the hardware on which a machine's node runs, or nil.
func (w *world) hostOf(name string) *host {
	for _, h := range w.hosts {
		if h.runs == "node" && h.disk.name == name {
			return h
		}
	}
	return nil
}

func (w *world) alive(id string) bool {
	return slices.ContainsFunc(w.hosts, func(h *host) bool { return h.runs == "node" && h.disk.nodeID == id })
}

func (w *world) hasQuorum() bool {
	alive := 0
	for _, s := range w.raft.Servers {
		if w.alive(s.ID) {
			alive++
		}
	}
	return alive > len(w.raft.Servers)/2
}

// settle lets the cluster notice which members run.
func (w *world) settle() {
	for i := range w.raft.Servers {
		s := &w.raft.Servers[i]
		switch {
		case w.alive(s.ID):
			s.Dies = time.Time{}
		case s.Dies.IsZero():
			s.Dies = time.Now()
		}
		if w.alive(s.ID) && !w.alive(w.raft.Active) {
			w.raft.Active = s.ID
		}
	}
}

func (w *world) switchOff(h *host) {
	if h.cut != nil {
		h.cut()
	}
	h.cut, h.runs = nil, ""
	w.settle()
}

// switchOn starts the firmware, which starts the installer or the disk.
func (w *world) switchOn(h *host) {
	ctx, cut := context.WithCancel(context.Background())
	obeys := h.method != redfish.HTTP || !w.ignoresHTTPBoot
	installer := h.armed && obeys && (!h.secureBoot || h.trusts)
	h.cut, h.runs, h.armed = cut, "firmware", false
	w.running.Go(func() {
		if wait.Sleep(ctx, h.delay) != nil {
			return
		}
		if installer && w.serving() && !(w.install(ctx, h) && wait.Sleep(ctx, h.delay) == nil) {
			return
		}
		w.bootDisk(ctx, h)
	})
}

func (w *world) serving() (is bool) {
	w.locked(func() { is = w.server != nil })
	return is
}

// live calls f unless the machine has lost its power, and reports whether it has called it.
func (w *world) live(ctx context.Context, f func()) (called bool) {
	w.locked(func() {
		if called = ctx.Err() == nil; called {
			f()
		}
	})
	return called
}

func (w *world) bootDisk(ctx context.Context, h *host) {
	waits := false
	w.live(ctx, func() {
		h.runs = ""
		if h.disk.foreign {
			h.runs = "system"
		}
		if h.disk.nodeID != "" {
			h.runs = "node"
			waits = !h.disk.joined
		}
		w.settle()
	})
	for waits && wait.Sleep(ctx, 30*time.Second) == nil {
		w.live(ctx, func() { waits = !w.join(h.disk) })
	}
}

// join is one attempt of a new node. A node with the bootstrap block initialises a cluster if its join block names only
// itself, because it then has nobody to wait for.
func (w *world) join(d *platter) (done bool) {
	i := slices.IndexFunc(w.machines, func(m inventory.Machine) bool { return m.Name == d.name })
	if c := w.machines[i].Config; c.Bootstrap != nil && len(c.Join.Leaders) == 1 {
		w.harm(harmCluster, "the new node of %s initialises a cluster", d.name)
		return true
	}
	if !w.hasQuorum() || w.holdersAway {
		return false
	}
	w.raft.Servers = slices.DeleteFunc(w.raft.Servers, func(s quorumtest.Server) bool {
		return w.names[s.ID] == d.name && !w.alive(s.ID)
	})
	w.raft.Servers = append(w.raft.Servers, quorumtest.Server{ID: d.nodeID})
	w.names[d.nodeID], d.joined = d.name, true
	w.note("%s joins", d.nodeID)
	return true
}

// install plays the installer of today's images or of earlier ones. It reports whether the machine restarts.
func (w *world) install(ctx context.Context, h *host) (restarts bool) {
	var key string
	var d platter
	if !w.live(ctx, func() {
		w.serial++
		key, d, h.runs = fmt.Sprint("key-", w.serial), *h.disk, "installer"
	}) {
		return false
	}
	m := install.Message{Identity: install.Identity{MACs: []string{h.mac}, UUID: h.uuid, Serials: []string{"serial-" + h.label}},
		RootHash: rootHash}
	tell := func(step install.Step, text string) (reply install.Reply, err error) {
		var s *server
		if w.live(ctx, func() { s = w.server }); s == nil {
			return reply, errors.New("nothing listens")
		}
		message := m
		message.Step, message.Text, message.MACs = step, text, slices.Clone(m.MACs)
		return s.answer(message, netip.MustParseAddr("192.0.2.1"), key)
	}
	insist := func(step install.Step) (install.Reply, bool) {
		for delay := 5 * time.Second; ; delay = min(2*delay, time.Minute) {
			if reply, err := tell(step, ""); err == nil {
				return reply, true
			}
			if wait.Sleep(ctx, delay) != nil {
				return install.Reply{}, false
			}
		}
	}
	order, ok := insist(install.StepHello)
	if !ok || wait.Sleep(ctx, 5*time.Second) != nil {
		return false
	}
	selector := order.Disk
	if d.foreign || selector != w.machines[0].Disk {
		_, _ = tell(install.StepFailed, "the disk is foreign, or no disk matches")
		return false
	}
	report := func(d platter) {
		m.Finding = &install.Finding{Selector: selector, Node: d.nodeID != "", ID: d.id, Config: d.config}
	}
	if report(d); order.Examine {
		if order, ok = insist(install.StepExamined); !ok {
			return false
		}
	}
	switch {
	case order.Erase:
		w.live(ctx, func() { w.overwrite(h) })
		if wait.Sleep(ctx, time.Minute) != nil || !w.live(ctx, func() { *h.disk = platter{} }) {
			return false
		}
		if _, ok := insist(install.StepErased); !ok {
			return false
		}
	case d.nodeID != "":
		_, _ = tell(install.StepPresent, "the disk has this image already")
		return true
	}
	if !order.Install {
		return true
	}
	w.live(ctx, func() { w.overwrite(h) })
	if wait.Sleep(ctx, 30*time.Second) != nil {
		return false
	}
	reply, ok := insist(install.StepSeed)
	if !ok || wait.Sleep(ctx, time.Second) != nil {
		return false
	}
	v, _ := volume.Open(bytes.NewReader(reply.Seed))
	files, _ := v.Files()
	i := slices.IndexFunc(w.machines, func(m inventory.Machine) bool { return bytes.Equal(m.NodeHCL, files[seed.Config]) })
	w.live(ctx, func() {
		*h.disk = *w.newNode(w.machines[i].Name, files[seed.Config])
		report(*h.disk)
	})
	_, _ = tell(install.StepInstalled, "installed")
	return true
}

// overwrite is the first write to a disk.
func (w *world) overwrite(h *host) {
	d := h.disk
	switch {
	case h.stranger:
		w.harm(harmDisk, "the disk of a stranger is written")
	case d.nodeID != "" && !slices.Contains(w.targets, d.name):
		w.harm(harmDisk, "the disk of %s is erased", d.nodeID)
	case w.isMember(d) && !w.abandoned:
		w.harm(harmDisk, "the disk of %s is erased while it is a member", d.nodeID)
	}
	w.note("the disk of %s is written", h.label)
	*d = platter{unfinished: true, secrets: d.secrets}
}

// desk is the computer of an operator, for one command.
type desk struct {
	*world
	inventory *inventory.Inventory
	failure   error             // of every connection to a node
	misleads  map[string]string // the addresses that lead to another node
	cluster   string            // what VAULT_ADDR names: "right", "wrong" or nothing

	stepsLeft int // until stop is called; 0: never
	stop      func()
	killed    bool // its requests have no effect
}

var errKilled = errors.New("the process has ended")

// request is one request to a BMC or to the cluster. The command may be interrupted before it, or before its answer.
func (d *desk) request(ctx context.Context, effect func() error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	step := func() error {
		if d.stepsLeft--; d.stepsLeft == 0 {
			d.note("the command is interrupted")
			d.stop()
		}
		if d.killed {
			return errKilled
		}
		return ctx.Err()
	}
	if err := step(); err != nil {
		return err
	}
	return errors.Join(effect(), step())
}

func (d *desk) listen(s *server) (err error) {
	d.locked(func() {
		if d.server != nil {
			err = errors.New("only one run can use the port at a time")
			return
		}
		d.server = s
		s.closers = append(s.closers, func() error {
			d.locked(func() { d.server = nil })
			return nil
		})
	})
	return err
}

func (d *desk) ask(ctx context.Context, address string) (n operator.NodeStatus, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if to := d.misleads[address]; to != "" {
		address = to
	}
	h := d.hostOf(strings.TrimSuffix(address, ".test"))
	switch {
	case ctx.Err() != nil:
		return n, ctx.Err()
	case d.failure != nil:
		return n, &net.OpError{Op: "dial", Net: "tcp", Err: d.failure}
	case h == nil || h.cutOff:
		return n, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.EHOSTUNREACH}
	}
	n = operator.NodeStatus{Node: operator.Node{NodeID: h.disk.nodeID}, Cluster: "test", GateOpen: true,
		ConfigDigest: node.Digest(h.disk.config), Verdict: &operator.Verification{Verdict: "pass", Stage: "member"}}
	n.MACs = []string{h.mac}
	switch {
	case !h.disk.joined:
		n.Server.State = operator.ServerUninitialized
		return n, nil
	case !d.isMember(h.disk):
		n.Server.State = operator.ServerRemoved
		return n, nil
	case d.hasQuorum():
		n.Server = operator.ServerStatus{State: operator.ServerStandby, Role: "follower", Leader: "https://leader"}
	default:
		n.Server.State = operator.ServerLeaderless
	}
	n.Members = &operator.Members{Current: d.hasQuorum()}
	for _, s := range d.raft.Servers {
		n.Members.List = append(n.Members.List, operator.Member{NodeID: s.ID, Host: d.names[s.ID] + ".test", Voter: true})
	}
	return n, nil
}

// Read and Write are the cluster's API.
func (d *desk) Read(ctx context.Context, path string, out any) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.killed || !d.hasQuorum():
		return errors.New("no active node answers")
	case path == "sys/seal-status":
		return json.Unmarshal([]byte(`{"cluster_name": "test"}`), out)
	case path != "sys/storage/raft/configuration":
		return d.raft.Read(ctx, path, out)
	}
	var servers []string
	for _, s := range d.raft.Servers {
		servers = append(servers, fmt.Sprintf(`{"node_id": %q, "address": "%s.test:8201", "leader": %t, "voter": true}`,
			s.ID, d.names[s.ID], s.ID == d.raft.Active))
	}
	return json.Unmarshal([]byte(`{"data": {"config": {"servers": [`+strings.Join(servers, ",")+`]}}}`), out)
}

func (d *desk) Write(ctx context.Context, path string, body, out any) error {
	return d.request(ctx, func() error {
		if !d.hasQuorum() {
			return errors.New("no active node answers")
		}
		if strings.HasSuffix(path, "remove-peer") {
			id := body.(map[string]string)["server_id"]
			if d.note("%s is removed", id); !slices.Contains(d.targets, d.names[id]) {
				d.harm(harmMember, "nobody meant %s", id)
			}
			if len(d.raft.Servers) == 2 && len(d.inventory.Machines) > 2 {
				d.harm(harmCopies, "without %s, one disk has the only copy of the data", id)
			}
		}
		err := d.raft.Write(ctx, path, body, out)
		if d.settle(); !d.hasQuorum() {
			d.harm(harmQuorum, "%s has cost the quorum", path)
		}
		return err
	})
}

// modelBMC is the BMC of a host, as one desk uses it.
type modelBMC struct {
	*desk
	host *host
}

func (d *desk) connect(_ context.Context, m *inventory.Machine) (controller, error) {
	i := slices.IndexFunc(d.hosts, func(h *host) bool { return "bmc-"+h.label == m.BMC.Address })
	return modelBMC{d, d.hosts[i]}, nil
}

func (b modelBMC) Describe(ctx context.Context) (d redfish.Description, err error) {
	d = redfish.Description{UUID: b.host.uuid, Serial: "serial-" + b.host.label, Methods: []redfish.Method{redfish.HTTP, redfish.Medium}}
	for _, text := range b.host.listed {
		mac, _ := net.ParseMAC(text)
		d.MACs = append(d.MACs, mac)
	}
	d.Power, err = b.Power(ctx)
	return d, err
}

func (b modelBMC) Power(ctx context.Context) (power redfish.Power, err error) {
	err = b.request(ctx, func() error {
		if power = redfish.Off; b.host.cut != nil {
			power = redfish.On
		}
		return nil
	})
	return power, err
}

func (b modelBMC) PowerOn(ctx context.Context) error {
	return b.request(ctx, func() error {
		if h := b.host; h.cut == nil {
			b.note("%s is switched on", h.label)
			if h.stranger && !h.armed {
				b.harm(harmPower, "the system of a stranger is started")
			}
			b.switchOn(h)
		}
		return nil
	})
}

// PowerOff takes time, as it does with a real BMC. Otherwise the machine could be on again, within one instant of the
// simulated clock, before the server has handled the last message of its installer.
func (b modelBMC) PowerOff(ctx context.Context) error {
	defer time.Sleep(time.Microsecond)
	return b.request(ctx, func() error {
		h := b.host
		if h.cut == nil {
			return nil
		}
		b.note("%s is switched off", h.label)
		unmeant := h.runs == "node" && !slices.Contains(b.targets, h.disk.name)
		excused := unmeant && b.blindCuts > 0
		switch {
		case excused:
			b.blindCuts--
		case unmeant:
			b.harm(harmPower, "the node %s loses its power", h.disk.nodeID)
		case h.runs == "system":
			b.harm(harmPower, "the system of a stranger loses its power")
		}
		had := b.hasQuorum()
		if b.switchOff(h); had && !b.hasQuorum() && !b.abandoned && !(excused && b.blindQuorum) {
			b.harm(harmQuorum, "the power cut has cost the quorum")
		}
		return nil
	})
}

func (b modelBMC) BootOnce(ctx context.Context, method redfish.Method, _ string) error {
	return b.request(ctx, func() error {
		b.host.armed = true
		b.host.method = method
		return nil
	})
}

func (b modelBMC) CancelBoot(ctx context.Context) error {
	return b.request(ctx, func() error { b.host.armed = false; return nil })
}

func (b modelBMC) Admits(ctx context.Context, _ *x509.Certificate) (a redfish.Admission, err error) {
	err = b.request(ctx, func() error {
		if b.host.secureBoot {
			a = map[bool]redfish.Admission{true: redfish.Trusted, false: redfish.Refused}[b.host.trusts]
		}
		return nil
	})
	return a, err
}

func (b modelBMC) Enrol(ctx context.Context, _ *x509.Certificate) (changed bool, err error) {
	err = b.request(ctx, func() error {
		h := b.host
		changed = !h.secureBoot || !h.trusts
		unavoidable := h.secureBoot && b.movedDisks
		h.secureBoot, h.trusts = true, true
		decommissioned := slices.Contains(b.targets, h.disk.name) && (b.abandoned || !b.isMember(h.disk))
		if changed && !unavoidable && (h.stranger || h.disk.nodeID != "" && !decommissioned) {
			b.harm(harmFirmware, "the keys of %s are changed, whose disk is still needed", h.label)
		}
		return nil
	})
	return changed, err
}

func (modelBMC) Eject(context.Context, string) error { return nil }
func (modelBMC) Close() error                        { return nil }
