package scalinggroup

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
	"github.com/strongroom/strongroom/internal/reconcile"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/platformtest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// scene is a directory with testdata/root, its account, and a person.
type scene struct {
	clusterdir.Access
	t       *testing.T
	run     *clusterdir.Run
	account *fakeAccount
	role    operator.Role
	view    clusterdir.View
	login   *clusterdir.Login
}

func (s *scene) Person() (string, operator.Role) { return "alice", s.role }
func (s *scene) Environment(bool) ([]string, error) {
	return []string{"TF_CLI_CONFIG_FILE=" + os.DevNull}, nil
}

func (s *scene) Login(context.Context, clusterdir.View, string) (*clusterdir.Login, error) {
	return s.login, nil
}

// fakeAccount has a file for each machine. The first letter of its name is its zone.
type fakeAccount struct {
	Account
	dir           clusterdir.Directory
	notes, secret []byte
	networks      []string
	noLogin       error
	// hidesAddresses keeps steps from connecting to the nodes.
	hidesAddresses     bool
	stopped, dismissed []string
	vanished           []string // the group lists them, although their machines are gone
	// broken machines cannot be switched on.
	broken []string
}

func (a *fakeAccount) Zones() int                                { return 3 }
func (a *fakeAccount) Login(context.Context) error               { return a.noLogin }
func (a *fakeAccount) ReadNotes(context.Context) ([]byte, error) { return a.notes, nil }

func (a *fakeAccount) Networks(context.Context) ([]string, error) { return a.networks, nil }

func (a *fakeAccount) ImageIsGone(_ context.Context, id string) bool { return id == "deleted" }

func (a *fakeAccount) Secrets([]string) []string { return nil }
func (a *fakeAccount) Store() clusterdir.Task {
	return clusterdir.Task{Text: "The store", Commands: []string{"delete it"}}
}

func (a *fakeAccount) WriteNotes(_ context.Context, content []byte) error {
	a.notes = content
	return nil
}

func (a *fakeAccount) WriteSecret(_ context.Context, content []byte) (string, error) {
	a.secret = content
	return "secret", nil
}

func (a *fakeAccount) Machines(context.Context) (machines []Machine, _ error) {
	files, _ := os.ReadDir(a.dir.Path("machines"))
	for _, file := range files {
		m := Machine{Name: file.Name(), ID: file.Name(), Zone: file.Name()[:1]}
		m.Stopped = slices.Contains(a.stopped, m.Name)
		m.Dismissed = slices.Contains(a.dismissed, m.Name)
		if !a.hidesAddresses {
			m.Address = m.Name
		}
		if slices.Contains(a.vanished, m.Name) {
			m = Machine{Name: m.Name, ID: "entry", Zone: m.Zone, Stopped: true}
		}
		machines = append(machines, m)
	}
	return machines, nil
}

func (a *fakeAccount) Start(_ context.Context, m Machine) error {
	if slices.Contains(a.broken, m.Name) {
		return errors.New("no capacity")
	}
	a.stopped = slices.DeleteFunc(a.stopped, func(name string) bool { return name == m.Name })
	return nil
}

const (
	memberConfig  = "cluster {}\n"
	founderConfig = "cluster {}\n# The first start\nbootstrap {\n  threshold = 2\n}\n"
)

// newScene has a store, a certificate and a published image, and has applied nothing.
func newScene(t *testing.T) *scene {
	dir := clusterdir.Directory(t.TempDir())
	must.NoError(t, os.CopyFS(string(dir), os.DirFS("testdata/root")))
	s := &scene{t: t, account: &fakeAccount{dir: dir}, role: operator.Admin}
	s.run = &clusterdir.Run{Dir: dir, Access: s, Image: clusterdir.Image{RootHash: "current"}, Say: func(text string) { t.Log(text) }, Output: t.Output()}
	files := must.Get(bake.Draft(clusterdir.Settings{Server: "vault"}, clusterdir.ImageDraft{Platform: "cloud"}))
	platformtest.AddPublicKeys(files)
	for name, content := range files {
		must.NoError(t, writeFile(dir, name, content))
	}
	scope := pki.Scope{Domains: []string{"example.net"}, Networks: []netip.Prefix{netip.MustParsePrefix("10.1.0.0/16")}}
	_, _, err := pki.CreateRoot(dir.Path(clusterdir.KeysDir), "prod", scope, time.Now().Add(pki.DirectoryCALifetime))
	must.NoError(t, err)
	must.NoError(t, s.open().storeCertificate(t.Context()))
	s.updateRecord(func(n *record) { n.RootHash = "current" })
	return s
}

// newCluster is a scene with nothing to do. The first machine is active.
func newCluster(t *testing.T, machines ...string) *scene {
	s := newScene(t)
	s.start(machines...)
	s.updateRecord(func(n *record) {
		n.Applied = target{Inputs: s.open().root.inputs("none"), Name: "prod", Hostname: "vault.example.net", RootHash: "current", Size: 3}
		n.NodeConfig = memberConfig
		n.FirstConfig = founderConfig
	})
	return s
}

func (s *scene) start(machines ...string) {
	for _, name := range machines {
		must.NoError(s.t, writeFile(s.run.Dir, "machines/"+name, nil))
		s.view.Nodes = append(s.view.Nodes, clusterdir.Node{Node: &nodeclient.Node{Address: name + ":9811"}, Name: name, Status: &operator.NodeStatus{
			Node:         operator.Node{NodeID: name + "-0a1b2c3d"},
			Image:        operator.Image{RootHash: "current"},
			ConfigDigest: node.Digest([]byte(founderConfig)),
			Certificate:  &operator.Validity{NotAfter: time.Now().Add(time.Hour)},
			Verdict:      &operator.Verification{Verdict: "pass", Stage: "member"},
			Server:       operator.ServerStatus{State: operator.ServerStandby},
		}})
	}
	s.view.Nodes[0].Status.Server.State = operator.ServerActive
}

func (s *scene) machines() string { return list(must.Get(s.account.Machines(s.t.Context()))) }

func (s *scene) silence() { s.view = clusterdir.View{} }

func (s *scene) cloud() Cloud {
	return Cloud{
		Check: account.Cloud{Name: "none"}, Program: "sh", Precious: []string{"terraform_data"},
		Kept:        map[string]string{"terraform_data.key": "The key"},
		CheckHolder: Matches("[a-z]+", "consist of letters"), Discovery: func(*Root) string { return "" },
		Account: func(*Root) Account { return s.account },
	}
}

func (s *scene) open() *Provider {
	s.run.Provider = must.Get(s.cloud().Open(s.run.Dir))
	return s.run.Provider.(*Provider)
}

func (s *scene) updateRecord(change func(*record)) {
	must.NoError(s.t, s.open().updateRecord(s.t.Context(), change))
}

func (s *scene) read(name string) string { return string(must.Get(os.ReadFile(s.run.Dir.Path(name)))) }

func (s *scene) edit(old, new string) {
	must.NoError(s.t, writeFile(s.run.Dir, RootFile, []byte(strings.ReplaceAll(s.read(RootFile), old, new))))
}

func (s *scene) plan() reconcile.MachinePlan {
	s.open()
	return must.Get(reconcile.PlanMachines(s.t.Context(), s.run, s.view, s.run.Image, reconcile.LiveCluster{Run: s.run}))
}

func (s *scene) useTerraform() {
	s.t.Setenv("PATH", filepath.Dir(tooltest.Path(s.t, "terraform"))+":"+os.Getenv("PATH"))
	s.account.hidesAddresses = true
}

// copyAppliedState gives the scene the outputs of an apply.
func (s *scene) copyAppliedState() {
	applied := newScene(s.t)
	applied.useTerraform()
	must.NoError(s.t, applied.do())
	must.NoError(s.t, writeFile(s.run.Dir, "terraform.tfstate", []byte(applied.read("terraform.tfstate"))))
}

// listen returns a driver, and what it says from now on.
func (s *scene) listen() (*driver, *strings.Builder) {
	said := &strings.Builder{}
	s.run.Say = func(text string) { said.WriteString(text + "\n") }
	return must.Get(s.open().List(s.t.Context(), s.run, s.view, s.run.Image)).Driver.(*driver), said
}

// do plans, and runs the steps that do not wait for machines.
func (s *scene) do() error {
	work := s.plan()
	all := platformtest.Actions(work)
	for i, step := range all {
		if strings.HasPrefix(step.Title, "Wait") {
			break
		}
		if err := work.Guard.Do(s.t.Context(), all[i:]); err != nil {
			return err
		}
	}
	return work.Blocked
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), want) {
		t.Fatalf("got %v, want an error with %q", err, want)
	}
}
