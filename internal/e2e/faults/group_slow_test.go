//go:build slow

package faults

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	clusterHost = "vault.example.net"

	bucket   = world.Directory + "/bucket"
	sinkMood = world.Directory + "/sink"

	oldRoot, newRoot = "1.0", "2.0"
	patience         = world.Patience
)

// group is a cluster in an autoscaling group.
type group struct {
	*world.World
	t     *testing.T
	ca    *certtest.CA
	key   *age.X25519Identity
	size  int
	token []byte // root
	began time.Time

	mu       sync.Mutex
	over     bool
	machines []*machine
	desired  int  // number of machines that the group keeps
	outage   bool // the group cannot start machines
	voters   []string
	events   []string
	counts   map[string]int
}

func (w *group) locked(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.over {
		do()
	}
}

// note, count and existing expect the lock.
func (w *group) note(format string, args ...any) {
	w.events = append(w.events, fmt.Sprintf("%s %5.1f  ", time.Now().UTC().Format("15:04:05"), time.Since(w.began).Seconds())+fmt.Sprintf(format, args...))
}

func (w *group) count(what string) { w.counts[what]++ }

func (w *group) existing() []*machine {
	return slices.DeleteFunc(slices.Clone(w.machines), func(m *machine) bool { return m.destroyed })
}

// newGroup starts a cluster in which the first machines have an outdated image, and waits until all are voters.
func newGroup(t *testing.T, size, outdated int) *group {
	key, err := agekey.Generate()
	if err != nil {
		t.Fatal(err)
	}
	w := &group{World: world.New(t), t: t, ca: certtest.NewCA(t, certtest.Today()), key: key, size: size, desired: size, began: time.Now(), counts: map[string]int{}}
	t.Cleanup(w.end)
	w.Shell(`mkdir -p $1 $2`, nodeDirectory, bucket)
	w.locked(func() {
		for i := range size {
			root := newRoot
			if i < outdated {
				root = oldRoot
			}
			w.create(root).boot()
		}
	})
	first := w.machines[0]
	w.token = w.initialize(first)
	w.setUp(first)
	w.awaitHealthy()
	go w.keepGroup()
	return w
}

// initialize returns the root token of a new cluster.
func (w *group) initialize(m *machine) []byte {
	var response struct {
		Token string `json:"root_token"`
	}
	eventually.Succeeds(w.t, m.id+" is initialized", patience, func() error {
		return m.api.Write(w.t.Context(), "sys/init", nil, map[string]any{"recovery_shares": 1, "recovery_threshold": 1}, &response)
	})
	return []byte(response.Token)
}

// setUp gives the cluster the engines, policies and logins that the bootstrap makes.
func (w *group) setUp(m *machine) {
	write := func(path string, body map[string]any) { w.Write(m.api, w.token, path, body) }
	write("sys/storage/raft/autopilot/configuration", map[string]any{"server_stabilization_time": "1s"})
	write("sys/auth/cert", map[string]any{"type": "cert"})
	for _, name := range []string{"strongroom-agent", "strongroom-snapshot", "strongroom-rollout"} {
		policy, err := os.ReadFile("../../cluster/bootstrap/policies/" + name + ".hcl")
		must.Do(err)
		write("sys/policies/acl/"+name, map[string]any{"policy": string(policy)})
		write("auth/cert/certs/"+name, map[string]any{"certificate": string(w.ca.PEM), "token_policies": name, "token_no_default_policy": true, "token_ttl": "1h"})
	}
	write("sys/mounts/kv", map[string]any{"type": "kv"})
	write("sys/mounts/strongroom", map[string]any{"type": "kv", "options": map[string]string{"version": "2"}})
	write("strongroom/config", map[string]any{"cas_required": true, "max_versions": 1})
}

// keepGroup starts new machines while there are too few.
func (w *group) keepGroup() {
	for w.t.Context().Err() == nil {
		time.Sleep(time.Second)
		w.locked(func() {
			if !w.outage && len(w.existing()) < w.desired {
				m := w.create(newRoot)
				w.note("%s is started", m.id)
				m.boot()
			}
		})
	}
}

// active returns the machine that says that it is the active node, or nil.
func (w *group) active() *machine {
	var machines []*machine
	w.locked(func() { machines = w.existing() })
	ctx, cancel := context.WithTimeout(w.t.Context(), 2*time.Second)
	defer cancel()
	found := make(chan *machine, len(machines))
	for _, m := range machines {
		go func() {
			if h, err := m.api.Health(ctx); err != nil || !h.Initialized || h.Sealed || h.Standby {
				m = nil
			}
			found <- m
		}()
	}
	for range machines {
		if m := <-found; m != nil {
			return m
		}
	}
	return nil
}

// onActive repeats a request at the active node until it succeeds.
func (w *group) onActive(what string, request func(*machine) error) {
	eventually.Succeeds(w.t, what, patience, func() error {
		time.Sleep(200 * time.Millisecond)
		if m := w.active(); m != nil {
			return request(m)
		}
		return fmt.Errorf("no node is active")
	})
}

// awaitHealthy waits until the group's machines are exactly the healthy voters, and none of them is leaving.
func (w *group) awaitHealthy() {
	w.onActive("all machines are healthy voters", func(active *machine) error {
		state, err := active.api.AutopilotState(w.t.Context(), w.token)
		w.locked(func() {
			machines := w.existing()
			for _, m := range machines {
				if err == nil && (!state.Servers[m.id].Healthy || !slices.Contains(state.Voters, m.id) || m.leaving > 0) {
					err = fmt.Errorf("%s is leaving (%d), or is no healthy voter: %+v", m.id, m.leaving, state)
				}
			}
			if err == nil && (len(machines) != w.desired || len(state.Servers) != w.desired) {
				err = fmt.Errorf("%d machines and the members %+v, want %d", len(machines), state.Servers, w.desired)
			}
		})
		return err
	})
}

// keys lists what the writer has stored in a cluster.
func keys(ctx context.Context, m *machine, token []byte) ([]string, error) {
	var response struct{ Data struct{ Keys []string } }
	err := m.api.Do(ctx, vault.Request{Method: http.MethodGet, Path: "kv?list=true", Token: token}, &response)
	return response.Data.Keys, err
}

func tail(lines []string, n int) string { return strings.Join(lines[max(0, len(lines)-n):], "\n") }

// end prints what has happened, which the outer test shows after a failure. The processes end with the namespace.
func (w *group) end() {
	w.locked(func() {
		w.over = true
		w.t.Logf("events:\n%s", strings.Join(w.events, "\n"))
		for _, m := range w.machines {
			w.t.Logf("the server's log of %s ends with:\n%s\nThe agent's log ends with:\n%s", m.id, tail(m.serverLog, 60), tail(m.agentLog, 20))
		}
	})
}
