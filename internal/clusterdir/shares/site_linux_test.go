package shares

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/nodestatus"
	"github.com/strongroom/strongroom/internal/agent/operator/shareapi"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

// site is a directory, and two nodes with the real operations on shares. Two of alice, bob and carol are required, and alice
// is the admin.
type site struct {
	clusterdir.Provider
	t         *testing.T
	dir       clusterdir.Directory
	operators *operatortest.Site
	roots     []string
	keys      map[string]*age.X25519Identity
	homes     map[string]string // the context files
	required  raftdata.Keys
}

func (*site) Cluster() clusterdir.Cluster { return clusterdir.Cluster{Name: "prod"} }

type access struct {
	clusterdir.Access
	name     string
	identity *holder.Identity
}

func roleOf(name string) operator.Role {
	if name == "alice" {
		return operator.Admin
	}
	return operator.Holder
}

func (a access) Person() (string, operator.Role) { return a.name, roleOf(a.name) }
func (a access) Identity() *holder.Identity      { return a.identity }

// newSite ends with the bootstrap, whose shares wait on the first node.
func newSite(t *testing.T) *site {
	t.Parallel()
	s := &site{t: t, dir: clusterdir.Directory(t.TempDir()), operators: operatortest.NewSite(t),
		keys: map[string]*age.X25519Identity{}, homes: map[string]string{}}
	for _, id := range []string{"first", "second"} {
		n := &shareapi.Node{Root: t.TempDir()}
		s.roots = append(s.roots, n.Root)
		s.operators.Start(id, n.Handlers())
	}
	for _, name := range []string{"alice", "bob", "carol"} {
		s.newKey(name)
	}
	s.grant()
	s.makeShares("")
	return s
}

// newProvenSite has nothing to do.
func newProvenSite(t *testing.T) *site {
	s := newSite(t)
	s.fetch("alice", "bob", "carol")
	s.up()
	s.requireTasks()
	return s
}

func (s *site) write(name, content string) {
	must.NoError(s.t, os.MkdirAll(filepath.Dir(s.dir.Path(name)), 0o755))
	must.NoError(s.t, os.WriteFile(s.dir.Path(name), []byte(content), 0o644))
}

func (s *site) remove(name string) { must.NoError(s.t, os.RemoveAll(s.dir.Path(name))) }

func (s *site) newComputer(name string) {
	s.homes[name] = s.operators.ContextFile(s.operators.Issue(roleOf(name)))
}

func (s *site) newKey(name string) {
	s.newComputer(name)
	s.keys[name] = must.Get(agekey.Generate())
	for _, role := range []operator.Role{operator.Holder, roleOf(name)} {
		s.write("keys/"+string(role)+"s/"+name+".pub", s.keys[name].Recipient().String())
	}
}

// grant records that the present public keys have been applied.
func (s *site) grant() {
	var people []keys.Grant
	for _, h := range must.Get(keys.Roster(s.dir)).Holders {
		people = append(people, keys.Grant{Person: keys.Person{Name: h.Name, Role: roleOf(h.Name), Key: h.Key}, Context: "test"})
	}
	s.write(clusterdir.GrantsFile, string(must.Get(json.Marshal(map[string]any{"directory": "test", "people": people}))))
}

func (s *site) makeShares(rekey string) {
	s.required = raftdata.Keys{Shamir: true, Rekey: rekey, Digest: "digest" + rekey}
	e := keyshares.Envelope{Cluster: "prod", Node: "first", Kind: keyshares.UnsealKey, Threshold: 2, Ceremony: rekey,
		Holders: must.Get(keys.Roster(s.dir)).Holders, Made: time.Now()}
	for _, h := range e.Holders {
		e.What = "share " + h.Name
		e.Recipient = h.Key
		must.NoError(s.t, keyshares.Kept(s.roots[0]).Put(must.Get(e.Encrypt([]byte(h.Name+rekey)))))
	}
}

func (s *site) observe(name string) (*clusterdir.Run, clusterdir.View) {
	file := filepath.Join(filepath.Dir(s.homes[name]), "key.txt")
	must.NoError(s.t, os.WriteFile(file, []byte(s.keys[name].String()), 0o600))
	r := &clusterdir.Run{Dir: s.dir, Provider: s, Access: access{name: name, identity: holder.NewIdentity(file, nil)},
		Say: func(sentence string) { s.t.Log(sentence) }}
	v := clusterdir.View{Session: must.Get(nodeclient.Open(s.homes[name], ""))}
	s.t.Cleanup(v.Session.Close)
	for i, state := range []string{operator.ServerActive, operator.ServerStandby} {
		status := &operator.NodeStatus{Cluster: "prod", Server: operator.ServerStatus{State: state}, Shares: must.Get(nodestatus.ReadShares(s.roots[i]))}
		status.Shares.Required = s.required
		client := must.Get(v.Session.Nodes(s.operators.Nodes[i].Address))[0]
		v.Nodes = append(v.Nodes, clusterdir.Node{Node: client, Name: state, Status: status})
	}
	return r, v
}

func (s *site) state() *State { return Read(s.observe("alice")) }

func (s *site) keeper(name string) *Keeper {
	r, v := s.observe(name)
	k := NewKeeper(r, holder.New(v.Session, r.Access.Identity(), r.Say))
	k.Load(s.t.Context(), v)
	return k
}

func (s *site) fetch(names ...string) {
	for _, name := range names {
		k := s.keeper(name)
		pending := must.Get(holder.Outstanding(s.t.Context(), clusterdir.Clients(k.view.Nodes)))
		must.Get(k.holder.Fetch(s.t.Context(), pending))
	}
}

// up also requires that a second run would be idle.
func (s *site) up() {
	s.t.Helper()
	must.NoError(s.t, s.keeper("alice").Sync(s.t.Context()))
	if title := s.keeper("alice").SyncTitle(); title != "" {
		s.t.Fatalf("this is due again: %s", title)
	}
}

func (s *site) copyOf(name string) keyshares.Copy {
	return set(must.Get(storeOf(s.dir).List())).of(name)[0]
}

// requireTasks takes a part of each task's text or commands.
func (s *site) requireTasks(parts ...string) {
	s.t.Helper()
	tasks := s.state().Tasks()
	matches := func(task clusterdir.Task, part string) bool { return strings.Contains(fmt.Sprint(task), part) }
	if !slices.EqualFunc(tasks, parts, matches) {
		s.t.Fatalf("got the tasks %q, want %q", tasks, parts)
	}
}

func (s *site) requireProven(names ...string) {
	s.t.Helper()
	if got := s.state().Evidence(s.required).Proven; !slices.Equal(got, names) {
		s.t.Fatalf("%v have proven their shares, want %v", got, names)
	}
}

func requireError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), part) {
		t.Fatalf("got %v, want %q", err, part)
	}
}
