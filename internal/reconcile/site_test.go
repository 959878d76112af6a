package reconcile

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The whole of up runs against real servers in internal/e2e/life. These parts serve the tests of its decisions.

type threeNodes struct {
	clusterdir.Provider
	adopted bool
	seal    string
}

func (s threeNodes) Cluster() clusterdir.Cluster {
	return clusterdir.Cluster{Name: "prod", Size: 3, NeedsHolders: true, Adopted: s.adopted, Seal: s.seal}
}

type person struct {
	clusterdir.Access
	name string
	role operator.Role
}

func (p person) Person() (string, operator.Role) { return p.name, p.role }

func newUp(t *testing.T, name string) *up {
	r := &clusterdir.Run{Dir: clusterdir.Directory(t.TempDir()), Provider: threeNodes{}, Access: person{name: name, role: operator.Admin},
		Image: clusterdir.Image{RootHash: "current"}, Say: func(string) {}}
	u := &up{observer: newObserver(r), abort: func(error) {}}
	u.write(t, "rack.hcl", "first")
	return u
}

// plannerFor returns the planner for a recorded cluster that needs nothing so far.
func (u *up) plannerFor(v clusterdir.View) *planner {
	seen := observation{view: v, record: clusterdir.Record{ClusterID: "id"}, lock: u.readLock(), applied: u.readAppliedRecipients()}
	return &planner{Run: u.Run, observation: seen, earlier: u.runState, steps: u}
}

// plan first observes what follows from the view, which a test may have changed.
func (u *up) plan(p *planner) *plan {
	p.unsettled = u.unsettled(p.view, skips{})
	p.hasShareWork = u.unsealer.hasWork(p.view)
	return p.plan()
}

func (u *up) write(t *testing.T, name, content string) {
	must.NoError(t, os.MkdirAll(filepath.Dir(u.Dir.Path(name)), 0o755))
	must.NoError(t, os.WriteFile(u.Dir.Path(name), []byte(content), 0o644))
}

const silent = "silent"

// viewOf returns the nodes a, b and c with servers in these states.
func viewOf(states ...string) clusterdir.View {
	var v clusterdir.View
	members := &operator.Members{Current: true}
	for i, state := range states {
		name := string(rune('a' + i))
		n := clusterdir.Node{Node: &nodeclient.Node{Address: name + ":9811"}, Name: name, Status: &operator.NodeStatus{
			Node:        operator.Node{NodeID: name},
			Image:       operator.Image{RootHash: "current"},
			Certificate: &operator.Validity{NotAfter: time.Now().Add(time.Hour)},
			Verdict:     &operator.Verification{Verdict: "pass", Stage: "member"},
			Server:      operator.ServerStatus{State: state},
		}}
		switch state {
		case silent:
			n.Status = nil
			n.Err = errors.New("no route")
		case "locked":
			n.Status.Binding = &binding.Status{Locked: true}
		case "held":
			n.Status.Server = operator.ServerStatus{State: operator.ServerSealed, Held: true, Unseal: &operator.UnsealStatus{Required: 2}}
		case operator.ServerRemoved:
			n.Status.Server.RefusesShares = true
		case operator.ServerSealed:
			n.Status.Server.Unseal = &operator.UnsealStatus{Required: 2}
		}
		members.List = append(members.List, operator.Member{NodeID: name, Host: name, Voter: true})
		if n.Serves() {
			n.Status.Members = members
		}
		v.Nodes = append(v.Nodes, n)
		v.Location.Nodes = append(v.Location.Nodes, name)
	}
	return v
}

func named(title string) []clusterdir.Step {
	return []clusterdir.Step{{Title: title, Do: func(context.Context) error { return nil }}}
}
