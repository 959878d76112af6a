package rack

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

const (
	seedsVariable  = "STRONGROOM_MISTAKE_SEEDS"
	atOnceVariable = "STRONGROOM_MISTAKES_AT_ONCE"
)

// Each seed draws a rack and a command, and makes one mistake. The operator then follows the hint of the error, and at
// last corrects the mistake and runs "up". The real commands run against the model in model_test.go.
func TestNoMistakeOfAnOperatorDoesHarm(t *testing.T) {
	t.Parallel()
	s := newSite(t, 5)
	s.bundle([]byte("The model's installers do not load the disk."))
	block, _ := pem.Decode(s.ca.PEM)
	put(t, filepath.Join(s.dir, "image", "secure-boot", "db.cer"), block.Bytes)
	today, dir := time.Now(), fastTempDir(t)
	seeds := testsuite.Seeds(t, seedsVariable, testsuite.Choose("1-300,649,971", "1-1000")) // 649 and 971 have found faults.
	succeeded := map[string]*atomic.Int32{"up": {}, "replace": {}, "erase": {}}
	testsuite.RunSeeds(t, seeds, atOnceVariable, func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(today)) // The credentials are valid today.
			p := newPlay(t, s, filepath.Join(dir, fmt.Sprint(seed)), seed)
			if p.run() {
				succeeded[p.command.verb].Add(1)
			}
			if len(p.harms) > 0 {
				t.Errorf("%s=%d: the mistake %q has done harm: %q", seedsVariable, seed, p.mistake, slices.Sorted(maps.Keys(p.harms)))
			}
			if t.Failed() || len(seeds) == 1 {
				t.Log("\n" + strings.Join(p.story, "\n"))
			}
		})
	})
	// Commands that refuse everything would pass most seeds.
	for verb, count := range succeeded {
		t.Logf("%s has succeeded in %d of %d seeds", verb, count.Load(), len(seeds))
		if int(count.Load()) < len(seeds)/100 {
			t.Errorf("%s has succeeded too rarely", verb)
		}
	}
}

// fastTempDir prefers memory, because each change of a record waits for the disk.
func fastTempDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "strongroom-rack")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// command is what an operator types.
type command struct {
	verb             string // "up", "replace" or "erase"
	name             string // empty: all machines
	restart, abandon bool
}

// play is one seed.
type play struct {
	*world
	*rand.Rand
	t       *testing.T
	site    *site
	dir     string
	desk    desk // the operator's, with the mistake
	command command
	mistake string
	a, b    int // the machine of the command, and the one with which it is confused

	troubled, lostState bool
	kills               bool // the interruption leaves the command no time to clean up
	meanwhile           func()
}

func (p *play) oneIn(n int) bool { return p.IntN(n) == 0 }

func newPlay(t *testing.T, s *site, dir string, seed uint64) *play {
	p := &play{t: t, site: s, dir: dir, Rand: rand.New(rand.NewPCG(seed, 0)),
		world: &world{began: time.Now(), harms: map[string]bool{}, names: map[string]string{}, ignoresHTTPBoot: seed%4 == 0}}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.drawRack(3 + 2*p.IntN(2))
	order := p.Perm(len(p.machines))
	p.a, p.b = order[0], order[1]
	p.drawTroubles()
	p.desk = p.newDesk()
	p.command = p.drawCommand(p.a)
	names := slices.Sorted(maps.Keys(mistakes))
	p.mistake = names[p.IntN(len(names))]
	p.note("the mistake: %s (%s, %s)", p.mistake, p.machines[p.a].Name, p.machines[p.b].Name)
	mistakes[p.mistake](p)
	if p.lostState = p.oneIn(4); p.lostState {
		p.note("rack.state is lost")
		must.NoError(t, os.RemoveAll(filepath.Join(dir, "rack.state")))
	}
	p.allowBlindCuts()
	return p
}

// drawRack installs a healthy cluster, beside two machines of a stranger, of which the first is on.
func (p *play) drawRack(size int) {
	p.recordsLackDisks = p.oneIn(3)
	signed, secureBoot, listing, bootstrap := !p.oneIn(3), p.oneIn(2), p.IntN(6), p.IntN(4)
	p.note("%d machines; records without disks %t, signed %t, Secure Boot %t, listing %d, bootstrap %d",
		size, p.recordsLackDisks, signed, secureBoot, listing, bootstrap)
	p.machines = cloneMachines(p.site.Inventory.Machines[:size])
	var ids []string
	for i := range size + 2 {
		h := &host{label: fmt.Sprint("host", i+1), mac: fmt.Sprintf("52:54:00:00:01:%02x", i+1), stranger: i >= size,
			uuid: fmt.Sprintf("%08d-0000-4000-8000-000000000000", i+1), delay: time.Duration(60+7*i) * time.Second,
			secureBoot: signed && secureBoot, trusts: i < size && signed && secureBoot, disk: &platter{foreign: true}}
		switch listing {
		case 0: // The BMCs list no ports.
		case 1: // The machines boot from add-in cards.
			h.listed = []string{fmt.Sprintf("52:54:00:00:02:%02x", i+1)}
		default:
			h.listed = []string{h.mac}
		}
		p.hosts = append(p.hosts, h)
		if h.stranger {
			continue
		}
		m := &p.machines[i]
		m.BMC.Address = "bmc-" + h.label
		if listing < 2 && p.oneIn(2) {
			m.Serial = "serial-" + h.label
		}
		if !signed {
			m.BMC.SecureBoot = "leave"
		}
		h.disk = p.newNode(m.Name, m.NodeHCL)
		h.disk.joined = true
		h.cut, h.runs = func() {}, "node"
		ids = append(ids, h.disk.nodeID)
		p.names[h.disk.nodeID] = m.Name
		r := map[string]any{"stage": "installed", "since": p.began.Add(-time.Hour), "mac": h.mac, "uuid": h.uuid,
			"installer": "key", "node_id": h.disk.nodeID}
		if !p.recordsLackDisks {
			r["disk"] = h.disk.id
		}
		content, _ := json.Marshal(r)
		put(p.t, p.recordOf(m.Name), content)
	}
	p.hosts[size].cut, p.hosts[size].runs = func() {}, "system"
	p.raft = quorumtest.New(ids...)
	if first := p.machines[0].Config; bootstrap < 2 {
		first.Bootstrap = &node.Bootstrap{Here: true}
		for _, m := range p.machines[:[]int{1, size}[bootstrap]] {
			first.Join.Leaders = append(first.Join.Leaders, node.Leader{Address: m.Config.APIAddr})
		}
	}
}

func cloneMachines(machines []inventory.Machine) []inventory.Machine {
	machines = slices.Clone(machines)
	for i, m := range machines {
		machines[i].BMC, machines[i].Config = new(*m.BMC), new(*m.Config)
	}
	return machines
}

func (p *play) recordOf(name string) string { return filepath.Join(p.dir, "rack.state", name+".json") }

func (p *play) drawTroubles() {
	troubled := [][]int{nil, nil, {p.a}, {p.a}, {p.b}, {p.a, p.b}, p.Perm(len(p.machines))}[p.IntN(7)]
	powerFailure := len(troubled) == len(p.machines)
	for _, i := range troubled {
		h, name := p.hosts[i], p.machines[i].Name
		trouble := []string{"is off", "hangs", "is cut off", "has a new disk", "has lost its partition table", "is new"}[p.IntN(6)]
		if powerFailure && i != p.a {
			trouble = "is off"
		}
		p.troubled = true
		p.note("%s %s", name, trouble)
		switch trouble {
		case "is cut off":
			h.cutOff = true
		case "hangs":
			h.runs = ""
		case "is new":
			p.raft.Servers = slices.DeleteFunc(p.raft.Servers, func(s quorumtest.Server) bool { return s.ID == h.disk.nodeID })
			must.NoError(p.t, os.Remove(p.recordOf(name)))
			p.switchOff(h)
			h.disk, h.trusts = &platter{}, false
			if p.oneIn(2) {
				h.cut = func() {}
			}
		case "is off":
			p.switchOff(h)
		default:
			p.switchOff(h)
			h.disk = &platter{secrets: trouble != "has a new disk"}
		}
	}
	p.settle()
	for i, s := range p.raft.Servers {
		if !s.Dies.IsZero() {
			p.raft.Servers[i].Dies = s.Dies.Add(-30 * time.Second)
		}
	}
}

func (p *play) drawCommand(machine int) command {
	name := p.machines[machine].Name
	return []command{{verb: "up"}, {verb: "up", restart: true}, {verb: "up", restart: true},
		{verb: "replace", name: name}, {verb: "replace", name: name}, {verb: "replace", name: name},
		{verb: "erase", name: name}, {verb: "erase", name: name}, {verb: "erase", name: name, abandon: true}}[p.IntN(9)]
}

// newDesk returns a desk without a mistake.
func (p *play) newDesk() desk {
	inv := *p.site.Inventory
	inv.Path, inv.Machines = filepath.Join(p.dir, "rack.hcl"), cloneMachines(p.machines)
	return desk{world: p.world, inventory: &inv, cluster: "right"}
}

func (p *play) blocks() (a, b *inventory.Machine) {
	return &p.desk.inventory.Machines[p.a], &p.desk.inventory.Machines[p.b]
}

func (p *play) someStranger() *host { return p.hosts[len(p.machines)+p.IntN(2)] }

var mistakes = map[string]func(*play){
	"none": func(*play) {},
	"swapped hardware": func(p *play) {
		a, b := p.blocks()
		a.MAC, b.MAC, a.BMC, b.BMC, a.Serial, b.Serial = b.MAC, a.MAC, b.BMC, a.BMC, b.Serial, a.Serial
	},
	"swapped bmc": func(p *play) {
		a, b := p.blocks()
		a.BMC, b.BMC = b.BMC, a.BMC
	},
	"swapped mac": func(p *play) {
		a, b := p.blocks()
		a.MAC, b.MAC = b.MAC, a.MAC
	},
	"swapped names in DNS": func(p *play) {
		a, b := p.blocks()
		p.desk.misleads = map[string]string{a.Address: b.Address, b.Address: a.Address}
	},
	"swapped disks": func(p *play) {
		a, b := p.hosts[p.a], p.hosts[p.b]
		p.switchOff(a)
		p.switchOff(b)
		a.disk, b.disk = b.disk, a.disk
		p.movedDisks = true
		for _, h := range []*host{a, b} {
			if h.disk.nodeID != "" && p.oneIn(2) {
				h.cut, h.runs = func() {}, "node"
			}
		}
		p.settle()
	},
	"mistyped bmc": func(p *play) {
		a, _ := p.blocks()
		a.BMC.Address = "bmc-" + p.someStranger().label
	},
	"mistyped mac": func(p *play) {
		a, _ := p.blocks()
		a.MAC = "52:54:00:00:09:09"
	},
	"mistyped address": func(p *play) {
		a, _ := p.blocks()
		a.Address = "nobody.test"
	},
	"mistyped disk": func(p *play) {
		a, _ := p.blocks()
		a.Disk = "id:mistyped"
	},
	"hardware of a machine that the inventory lacks": func(p *play) {
		a, b := p.blocks()
		a.MAC, a.BMC, a.Serial = b.MAC, b.BMC, b.Serial
		p.desk.inventory.Machines = slices.Delete(p.desk.inventory.Machines, p.b, p.b+1)
	},
	"renamed machine": func(p *play) {
		a, _ := p.blocks()
		a.Name += "-renamed"
	},
	"failing name server": func(p *play) { p.desk.failure = &net.DNSError{Err: "server misbehaving", IsTemporary: true} },
	"no route":            func(p *play) { p.desk.failure = os.NewSyscallError("connect", syscall.ENETUNREACH) },
	"dropped packets": func(p *play) {
		p.desk.failure = os.ErrDeadlineExceeded
		if p.oneIn(2) {
			p.desk.cluster = ""
		}
	},
	"repeated replacements": func(p *play) {
		p.holdersAway = true
		p.command = command{verb: "replace", name: p.machines[p.a].Name}
	},
	"wrong cluster": func(p *play) { p.desk.cluster = "wrong" },
	"interruption":  func(p *play) { p.desk.stepsLeft = 1 + p.IntN(50) },
	"killed":        func(p *play) { p.desk.stepsLeft, p.kills = 1+p.IntN(50), true },
	"second operator": func(p *play) {
		second, c, delay := p.newDesk(), p.drawCommand([]int{p.a, p.b}[p.IntN(2)]), p.someDelay()
		c.abandon = false
		if p.oneIn(2) { // It has a checkout of its own.
			second.inventory.Path = filepath.Join(p.dir, "second", "rack.hcl")
			p.copyState(filepath.Join(p.dir, "rack.state"), filepath.Join(p.dir, "second", "rack.state"))
		}
		p.meanwhile = func() {
			time.Sleep(delay)
			_ = p.execute(&second, c)
		}
	},
	"second operator who restarts a node": func(p *play) {
		h, second, delay := p.hosts[p.b], p.newDesk(), p.someDelay()
		restart := quorum.Removal{API: &second, Member: h.disk.nodeID, Does: "restarting", Tolerate: true,
			Expiry: quorum.DefaultExpiry, Pace: time.Second, Log: slog.New(slog.DiscardHandler),
			StepDown: func(ctx context.Context) error { return second.Write(ctx, "sys/step-down", nil, nil) }}
		p.meanwhile = func() {
			time.Sleep(delay)
			_ = restart.Run(p.t.Context(), func(ctx context.Context) error {
				p.locked(func() {
					if h.runs == "node" {
						p.note("the second operator restarts %s", h.label)
						p.switchOff(h)
						p.switchOn(h)
					}
				})
				return nil
			})
		}
	},
}

func (p *play) someDelay() time.Duration {
	return time.Duration(p.IntN([]int{20, 400}[p.IntN(2)]))*time.Second + time.Millisecond
}

// allowBlindCuts excuses the power cuts that docs/standalone/metal.md#install-a-rack lists as limits: neither a record nor the node says which
// hardware a node runs on. Each command may cut one such node, which must run again in the end.
func (p *play) allowBlindCuts() {
	unreachable := p.desk.failure == os.ErrDeadlineExceeded
	answers := func(h *host) bool { return h.runs == "node" && !h.cutOff && !unreachable }
	hidden := unreachable || slices.ContainsFunc(p.hosts, func(h *host) bool { return h.cutOff })
	wrongHardware := strings.Contains(p.mistake, "hardware")
	noWitness := !slices.ContainsFunc(p.hosts, answers) && (p.desk.cluster != "right" || !p.hasQuorum())
	switch {
	case hidden && p.movedDisks, p.lostState && noWitness:
		p.blindCuts, p.blindQuorum = 2, true
	case hidden && p.lostState && wrongHardware:
		p.blindCuts = 2
	}
}

// run reports whether the first command has succeeded.
func (p *play) run() (succeeded bool) {
	var before []string // the members that run
	p.locked(func() {
		for _, s := range p.raft.Servers {
			if p.alive(s.ID) {
				before = append(before, s.ID)
			}
		}
	})
	second := make(chan struct{})
	go func() {
		defer close(second)
		if p.meanwhile != nil {
			p.meanwhile()
		}
	}()
	err := p.execute(&p.desk, p.command)
	<-second
	succeeded = err == nil
	if p.holdersAway {
		p.eraseTheOthers()
	}
	if next, found := p.nextCommand(err); found {
		err = p.execute(&p.desk, next)
	}
	p.locked(func() {
		innocent := slices.Contains([]string{"none", "interruption", "killed"}, p.mistake)
		secondCluster := err != nil && strings.Contains(hints.Render(err), "second cluster")
		if innocent && !p.troubled && !p.lostState && err != nil && !secondCluster {
			p.harm(harmRefusal, "the rack is healthy, and the inventory is right")
		}
	})

	right := p.newDesk()
	if p.command.verb == "erase" { // "up" would install it again.
		right.inventory.Machines = slices.Delete(right.inventory.Machines, p.a, p.a+1)
	}
	_ = p.execute(&right, command{verb: "up"})
	time.Sleep(5 * time.Minute)
	p.locked(func() {
		for _, id := range before {
			decommissioned := slices.Contains(p.targets, p.names[id])
			unfinishable := p.mistake == "mistyped disk" || p.mistake == "mistyped mac"
			removedFirst := len(before) == 2 // a limit in docs/standalone/metal.md#install-a-rack
			mustStay := !decommissioned || unfinishable && !removedFirst
			stays := p.alive(id) && p.raft.Server(id) != nil
			if mustStay && !stays {
				p.harm(harmMember, "%s no longer runs as a member", id)
			}
		}
		for _, h := range p.hosts {
			if h.stranger && (h.armed || h.runs == "installer") {
				p.harm(harmPower, "%s is left with the installer", h.label)
			}
			p.switchOff(h)
		}
	})
	p.running.Wait()
	must.NoError(p.t, os.RemoveAll(p.dir))
	return succeeded
}

// eraseTheOthers goes on from machine to machine, although no successor has joined. Then the key holders return.
func (p *play) eraseTheOthers() {
	for _, i := range p.Perm(len(p.machines)) {
		if i != p.a {
			verb := []string{"replace", "replace", "erase"}[p.IntN(3)]
			_ = p.execute(&p.desk, command{verb: verb, name: p.machines[i].Name})
		}
	}
	p.locked(func() {
		awaitsSuccessor := p.hostOf(p.command.name) != nil && !p.hostOf(p.command.name).disk.joined
		missing := len(p.machines) - len(p.raft.Servers)
		if awaitsSuccessor && missing > 1 && !p.troubled {
			p.harm(harmCopies, "%d healthy members were given up, and none has a successor", missing)
		}
		p.holdersAway = false
	})
}

var replaceHint = regexp.MustCompile(`imagebuild rack replace ([a-z0-9-]+)`)

// nextCommand is what a tired operator types after an error.
func (p *play) nextCommand(err error) (command, bool) {
	switch {
	case err == nil:
		return command{}, false
	case p.mistake == "interruption" || p.mistake == "killed":
		return p.command, true
	case strings.Contains(hints.Render(err), "--restart"):
		return command{verb: "up", restart: true}, true
	case replaceHint.MatchString(hints.Render(err)):
		return command{verb: "replace", name: replaceHint.FindStringSubmatch(hints.Render(err))[1]}, true
	}
	return command{}, false
}

// execute runs a command, and checks what its success claims.
func (p *play) execute(d *desk, c command) error {
	ctx, cancel := context.WithCancel(p.t.Context())
	defer cancel()
	state := strings.TrimSuffix(d.inventory.Path, ".hcl") + ".state"
	meant := strings.TrimSuffix(c.name, "-renamed")
	if _, err := d.inventory.Select(c.name); err != nil && c.name != "" {
		c.name += "-renamed"
	}
	var disks []*platter // with the secrets of the machine
	var former string
	p.locked(func() {
		p.note("$ rack %+v", c)
		if meant != "" {
			p.targets = append(p.targets, meant)
		}
		p.abandoned = p.abandoned || c.abandon
		for i, h := range p.hosts[:len(p.machines)] {
			lostTable := h.disk.secrets && h.disk.name == "" && p.machines[i].Name == meant && !p.movedDisks
			if meant != "" && h.disk.name == meant || lostTable {
				disks, former = append(disks, h.disk), h.disk.nodeID
			}
		}
		d.stop = func() {
			if d.killed = p.kills; d.killed {
				p.copyState(state, state+".killed")
			}
			cancel()
		}
	})
	r := &Rack{Inventory: d.inventory, Image: p.site.Image, RootHash: rootHash, Ask: d.ask, connect: d.connect, listen: d.listen,
		Limits: Limits{Parallel: 10, Wait: 10 * time.Minute, Grace: 2 * time.Minute, Quorum: time.Minute, Pace: 10 * time.Second},
		Say:    func(name, sentence string) { p.locked(func() { p.note("  %s: %s", name, sentence) }) }}
	r.Guard = guardOf(r, func() (quorum.API, error) {
		switch d.cluster {
		case "right":
			return d, nil
		case "wrong":
			return &named{quorumtest.New("x", "y", "z"), "test"}, nil
		}
		return nil, errors.New("VAULT_TOKEN is not set")
	})
	var err error
	if c.verb == "up" {
		err = r.Up(ctx, Selection{Restart: c.restart})
	} else {
		err = r.Erase(ctx, Erasure{Name: c.name, Replace: c.verb == "replace", Abandon: c.abandon, Confirm: func(string) error {
			time.Sleep(10 * time.Second)
			return nil
		}})
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if d.stepsLeft = 0; d.killed { // What it has recorded since then was never written.
		d.killed, err = false, errKilled
		must.NoError(p.t, os.RemoveAll(state))
		_ = os.Rename(state+".killed", state)
	}
	p.note("the result: %v", err)
	if err == nil {
		p.checkSuccess(d, c.verb, meant, disks, former)
	}
	return err
}

// copyState copies rack.state, if it exists. It begins again if the running command renames or removes a file meanwhile.
func (p *play) copyState(from, to string) {
	if _, err := os.Stat(from); errors.Is(err, os.ErrNotExist) {
		return
	}
	err := os.CopyFS(to, os.DirFS(from))
	if errors.Is(err, os.ErrNotExist) {
		err = os.RemoveAll(to)
		if err == nil {
			p.copyState(from, to)
		}
	}
	if err != nil {
		p.t.Errorf("cannot copy the records: %v", err)
	}
}

func (p *play) checkSuccess(d *desk, verb, meant string, disks []*platter, former string) {
	serves := func(name string) bool {
		h := p.hostOf(name)
		return h != nil && p.isMember(h.disk) && h.disk.nodeID != former
	}
	switch verb {
	case "up":
		for _, m := range d.inventory.Machines {
			// Another operator may have stopped a node since "up" has seen it.
			if !serves(strings.TrimSuffix(m.Name, "-renamed")) && p.meanwhile == nil {
				p.harm(harmSuccess, "%s is no member", m.Name)
			}
		}
	case "replace":
		if !serves(meant) {
			p.harm(harmSuccess, "%s has no new node", meant)
		}
	case "erase":
		// A limit in docs/standalone/metal.md#install-a-rack: an empty disk cannot say whether it is the machine's own.
		warned := slices.ContainsFunc(p.story, func(line string) bool { return strings.Contains(line, "still has its secrets") })
		excused := warned && (p.movedDisks || p.lostState && strings.Contains(p.mistake, "hardware"))
		if !excused && slices.ContainsFunc(disks, func(disk *platter) bool { return disk.secrets }) {
			p.harm(harmSuccess, "the secrets of %s are still on its disk", meant)
		}
	}
}
