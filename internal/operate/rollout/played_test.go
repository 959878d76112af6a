package rollout

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	oldRoot = "aaaa"
	newRoot = "bbbb"
)

var newNode = Node{Root: newRoot, Version: "2.0.0", Verdict: check.Pass}

// played is a cluster with its agents and machines, on a simulated clock. Use Change for its fields while a rollout runs.
type played struct {
	*quorumtest.Cluster
	t       *testing.T
	agents  map[string]Node // by host
	next    *Node           // what a new machine runs; nil: it never comes up
	started int
	log     []string // changes of the cluster and of machines
	printed []string
	fewest  int                         // members
	seals   map[string]vault.SealStatus // of the servers that respond, by host
	// answer returns the data at a path that the model of the cluster does not serve; empty: there is none.
	answer func(path string) (string, error)
}

// play runs a test with a cluster of n1, n2 and so on. n1 is active, and the last one has the oldest image.
func play(t *testing.T, size int, test func(*testing.T, *played)) {
	synctest.Test(t, func(t *testing.T) {
		p := &played{t: t, agents: map[string]Node{}, next: new(newNode), fewest: size}
		var ids []string
		for i := 1; i <= size; i++ {
			id, version := fmt.Sprintf("n%d", i), "1.10.0"
			if i == size {
				version = "1.9.0"
			}
			ids, p.agents[id] = append(ids, id), Node{NodeID: id, Version: version, Image: "node " + version, Root: oldRoot, Verdict: check.Pass}
		}
		p.Cluster = quorumtest.New(ids...)
		p.After = p.note
		test(t, p)
	})
}

func (p *played) note(request string) error {
	if id, removes := strings.CutPrefix(request, "sys/storage/raft/remove-peer "); removes {
		p.log, p.fewest = append(p.log, "remove "+id), min(p.fewest, len(p.Servers))
		if id == p.Active {
			p.t.Errorf("%s is removed while it is active", id)
		}
	}
	if request == "sys/step-down" {
		p.log = append(p.log, "step down")
	}
	return nil
}

func (p *played) Node(_ context.Context, host string) Node {
	n := Node{AgentError: errors.New("no route"), NoAgent: true}
	p.Change(func() {
		if found, ok := p.agents[host]; ok {
			n = found
		}
	})
	return n
}

func (p *played) Seal(_ context.Context, host string) (status vault.SealStatus, err error) {
	p.Change(func() {
		var responds bool
		if status, responds = p.seals[host]; !responds {
			err = errors.New("no route")
		}
	})
	return status, err
}

func (p *played) Read(ctx context.Context, path string, out any) (err error) {
	var data string
	if p.answer != nil {
		p.Change(func() { data, err = p.answer(path) })
	}
	switch {
	case err != nil:
		return err
	case data != "":
		return json.Unmarshal([]byte(`{"data":`+data+`}`), out)
	}
	return p.Cluster.Read(ctx, path, out)
}

// edit changes what the agent at a host reports.
func (p *played) edit(host string, change func(*Node)) {
	p.Change(func() {
		n := p.agents[host]
		change(&n)
		p.agents[host] = n
	})
}

// start starts a machine, whose node joins at once.
func (p *played) start() {
	p.Change(func() {
		if p.next != nil {
			p.started++
			id := fmt.Sprintf("new%d", p.started)
			p.Servers, p.agents[id] = append(p.Servers, quorumtest.Server{ID: id}), *p.next
		}
	})
}

func (p *played) destroy(what string, m Member) {
	p.Change(func() {
		p.log = append(p.log, what+" "+m.ID)
		delete(p.agents, m.Host)
		delete(p.seals, m.Host)
	})
}

func (p *played) rollout() *Rollout {
	return &Rollout{
		Cluster: p, Target: Target{Root: newRoot, Version: "2.0.0"}, Timeout: time.Minute, Interval: time.Second,
		Replace: func(_ context.Context, m Member) error { p.destroy("replace", m); p.start(); return nil },
		Print:   func(line string) { p.Change(func() { p.printed = append(p.printed, line) }) },
	}
}

// addFirst returns a rollout on a platform that can start a spare machine.
func (p *played) addFirst() *Rollout {
	r := p.rollout()
	r.Replace = func(_ context.Context, m Member) error { p.destroy("destroy", m); return nil }
	r.Add = func(_ context.Context, members int) error {
		p.Change(func() { p.log = append(p.log, fmt.Sprint("add ", members)) })
		p.start()
		return nil
	}
	return r
}

// expect runs a rollout, and compares a part of its error (empty: none) and its changes.
func (p *played) expect(r *Rollout, failure, changes string) {
	p.t.Helper()
	p.log, p.printed = nil, nil
	err := r.Apply(p.t.Context())
	if (err == nil) != (failure == "") || err != nil && !strings.Contains(hints.Render(err), failure) {
		p.t.Errorf("got the error %v, want %q", err, failure)
	}
	if got := strings.Join(p.log, ", "); got != changes {
		p.t.Errorf("got the changes %q, want %q; it printed:\n%s", got, changes, strings.Join(p.printed, "\n"))
	}
	if err != nil && (changes == "") != strings.HasPrefix(hints.Render(err), "nothing was changed") {
		p.t.Errorf("after the changes %q: %v", changes, err)
	}
}

func (p *played) hasPrinted(part string) bool {
	return slices.ContainsFunc(p.printed, func(line string) bool { return strings.Contains(line, part) })
}
