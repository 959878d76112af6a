package scalinggroup

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/reconcile"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/platformtest"
)

// summary has one line for each step.
func summary(work reconcile.MachinePlan) string {
	var lines []string
	phases := []string{"revive", "prepare", "add", "remove"}
	for i, steps := range [][]reconcile.Action{work.PowerOn, work.Prepare, slices.Concat(work.Replace, work.Add), work.Remove} {
		for _, step := range steps {
			lines = append(lines, phases[i]+": "+step.Title)
		}
	}
	if work.Group.ConfigMayChange && work.Blocked == nil {
		lines = append(lines, "rollout")
	}
	if work.Blocked != nil {
		lines = append(lines, "blocked: "+strings.ReplaceAll(hints.Render(work.Blocked), "\n", " "))
	}
	return strings.Join(lines, "\n")
}

func TestPlanChoosesTheSteps(t *testing.T) {
	type change = func(*scene)
	edit := func(old, new string) change { return func(s *scene) { s.edit(old, new) } }
	note := func(f func(*record)) change { return func(s *scene) { s.updateRecord(f) } }
	start := func(names ...string) change { return func(s *scene) { s.start(names...) } }
	replace := func(names ...string) change { return func(s *scene) { s.run.Options.Replace = names } }
	status := func(i int, f func(*operator.NodeStatus)) change { return func(s *scene) { f(s.view.Nodes[i].Status) } }
	silent := (*scene).silence
	restore := func(s *scene) { s.run.Options.Restore = "archive" }
	noNotes := func(s *scene) { s.account.notes = nil }
	recorded := func(s *scene) {
		must.NoError(t, s.run.Dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "id" }))
	}
	loseLast := func(s *scene) {
		last := len(s.view.Nodes) - 1
		must.NoError(t, os.Remove(s.run.Dir.Path("machines/"+s.view.Nodes[last].Name)))
		s.view.Nodes = s.view.Nodes[:last]
	}
	bootstraps := note(func(n *record) { n.Applied.Bootstrap = true })
	restoring := note(func(n *record) { n.Applied.Restore = true })
	sealed := func(n *operator.NodeStatus) { n.Server.State = operator.ServerSealed }
	empty := func(n *operator.NodeStatus) { n.Server.State = operator.ServerUninitialized }
	listsC1 := func(n *operator.NodeStatus) {
		n.Members = &operator.Members{Current: true, List: []operator.Member{{NodeID: "c1-0a1b2c3d", Host: "c2"}}}
	}
	stop := func(names ...string) change { return func(s *scene) { s.account.stopped = names } }
	dismiss := func(names ...string) change { return func(s *scene) { s.account.dismissed = names } }
	vanishLast := func(s *scene) {
		s.account.vanished = []string{"c1"}
		s.view.Nodes = s.view.Nodes[:2]
	}
	members := func(names ...string) change {
		list := &operator.Members{Current: true}
		for _, name := range names {
			list.List = append(list.List, operator.Member{NodeID: name + "-0a1b2c3d", Host: name})
		}
		return status(0, func(n *operator.NodeStatus) { n.Members = list })
	}
	allReplaced := func(s *scene) {
		s.start("a2", "b2", "c2")
		s.account.stopped = []string{"a1", "b1", "c1"}
		s.account.dismissed = s.account.stopped
		s.silence()
	}
	for _, c := range []struct {
		name    string
		changes []change
		want    string // patterns for the beginnings of the lines
	}{
		{"nothing", nil, ""},
		{"comments and line ends", []change{edit("\n", " # note\r\n")}, ""},
		{"first start", []change{loseLast, loseLast, loseLast, noNotes},
			"prepare: Create; prepare: Put; prepare: Publish; prepare: Apply.*creates 3; add: Wait; remove: Turn the bootstrap off; rollout"},
		{"nodes are starting", []change{bootstraps, silent}, "add: Wait; remove: Turn"},
		{"cluster has started", []change{bootstraps}, "prepare: Apply.*bootstrap off"},
		{"only the record knows the cluster", []change{bootstraps, silent, recorded}, "prepare: Apply.*bootstrap off"},
		{"only the notes know the cluster", []change{silent}, ""},
		{"interrupted apply", []change{note(func(n *record) { n.Unfinished = true })}, "prepare: Apply"},
		{"edit", []change{edit("first", "second")}, "prepare: Apply; rollout"},
		{"new image", []change{func(s *scene) { s.run.Image.RootHash = "" }}, "prepare: Publish; prepare: Apply"},
		{"more nodes", []change{edit("= 3", "= 5")}, "prepare: Apply.*from 3 to 5; add: Wait"},
		{"fewer nodes", []change{start("a2", "c2"), note(func(n *record) { n.Applied.Size = 5 })},
			"remove: Take a2; remove: Take c1; remove: Apply"},
		{"fewer nodes without a cluster", []change{start("a2"), silent, bootstraps}, "blocked: no node serves"},
		{"failed spare", []change{start("d1"), status(3, sealed)}, "remove: Take d1"},
		{"interrupted rollout", []change{start("a2"), status(2, func(n *operator.NodeStatus) { n.Image.RootHash = "old" })}, "remove: Take c1"},
		{"member without a machine", []change{loseLast, start("c2"), status(0, listsC1)}, "prepare: Remove the member c1-"},
		{"member whose machine was erased", []change{status(0, listsC1), status(2, func(n *operator.NodeStatus) { n.NodeID = "c1-ffffffff" })},
			"prepare: Remove the member c1-0a1b2c3d"},
		{"member whose machine is silent", []change{status(0, listsC1), func(s *scene) { s.view.Nodes[2].Status = nil }}, ""},
		{"crowded zone", []change{loseLast, start("a2")}, "add: Take a2.*another zone; add: Wait"},
		{"zone stays crowded", []change{loseLast, start("a2"), note(func(n *record) { n.Spread = n.Applied })}, ""},
		{"replace", []change{replace("a1", "b1", "c1"), status(2, sealed)}, "add: Take c1; add: Take b1; add: Take a1; add: Wait"},
		{"replace a stranger", []change{replace("x")}, "blocked: .*no machine \"x\""},
		{"replace in a silent cluster", []change{replace("a1"), silent}, "blocked: no node serves"},
		{"replace after a failed start", []change{replace("a1"), silent, bootstraps}, "add: Destroy a1; add: Wait; remove: Turn"},
		{"restore beside machines", []change{silent, restore, replace("a1")}, "blocked: .*add --replace-machine b1 --replace-machine c1"},
		{"restore", []change{loseLast, silent, restore, replace("a1", "b1")}, "add: Destroy a1; add: Destroy b1; add: Apply.*restore; add: Wait"},
		{"all machines are gone", []change{loseLast, loseLast, loseLast, recorded}, "blocked: .*--restore BACKUP"},
		{"all machines are new", []change{recorded, status(0, empty), status(1, empty), status(2, empty)}, "blocked: .*all machines of its group are new"},
		{"one machine has data", []change{recorded, status(0, empty), status(1, empty), status(2, sealed)}, ""},
		{"restore again", []change{loseLast, loseLast, restore, restoring, replace("gone")}, "add: Apply; add: Wait"},
		{"restore without its key", []change{loseLast, loseLast, loseLast, noNotes, restore}, "blocked: .*existing_key"},
		{"unfinished restore", []change{silent, restoring}, "blocked: a restore has not"},
		{"another directory's group", []change{silent, noNotes}, "blocked: .*has not created"},
		{"all are stopped", []change{silent, recorded, stop("a1", "b1", "c1")}, "revive: Switch on a1, b1, c1"},
		{"all were stopped and replaced", []change{allReplaced, recorded}, "revive: Switch on a1, b1, c1"},
		{"kept machines serve again", []change{start("a2", "b2", "c2"), dismiss("a1", "b1", "c1")}, "remove: Take a1; remove: Take b1; remove: Take c1"},
		{"kept machine lacks a successor", []change{dismiss("c1")}, "prepare: Apply; add: Wait; remove: Take c1"},
		{"kept member is stopped", []change{start("c2"), stop("c1"), dismiss("c1"), members("a1", "b1", "c1", "c2")}, "revive: Switch on c1; remove: Take c1"},
		{"kept machine has left", []change{start("c2"), stop("c1"), dismiss("c1"), members("a1", "b1", "c2")}, "remove: Take c1"},
		{"stopped machine is no member", []change{stop("c1"), members("a1", "b1")}, ""},
		{"machine was deleted outside the group", []change{vanishLast, members("a1", "b1", "c1")}, "revive: Switch on c1; prepare: Remove the member c1-"},
		{"replace a deleted machine", []change{vanishLast, replace("c1")}, "add: Take c1; add: Wait"},
		{"replace a stopped machine", []change{stop("c1"), replace("c1")}, "add: Take c1; add: Wait"},
		{"replace a kept machine of a silent cluster", []change{allReplaced, recorded, replace("a1")}, "revive: Switch on a1, b1, c1; blocked: no node serves"},
		{"restore beside kept machines", []change{allReplaced, restore, replace("a2", "b2", "c2")}, "blocked: .*a1, b1, c1 may still exist"},
		{"restore after kept machines", []change{loseLast, loseLast, silent, dismiss("a1"), restore, restoring, replace("a1")},
			"add: Destroy a1; add: Apply.*restore; add: Wait"},
		{"renamed", []change{edit("vault.example", "other.example")}, "blocked: .*was created as"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newCluster(t, "a1", "b1", "c1")
			for _, change := range c.changes {
				change(s)
			}
			got := summary(s.plan())
			matches := regexp.MustCompile("^" + strings.ReplaceAll(c.want, "; ", ".*\n") + ".*$").MatchString(got)
			if !matches || (c.want == "" && got != "") {
				t.Errorf("the plan is\n%s\nwant %s", got, c.want)
			}
		})
	}
}

func TestPlatformSuite(t *testing.T) {
	platformtest.Run(t, func(t *testing.T) platformtest.Fixture {
		s := newCluster(t, "a1", "a2", "b1", "b2", "c1")
		s.edit("= 3", "= 5")
		s.updateRecord(func(n *record) { n.Applied.Size = 5 })
		return platformtest.Fixture{Run: s.run, View: s.view, PrepareSteps: s.copyAppliedState,
			Open:   func() clusterdir.Provider { return s.open() },
			Shrink: func() { s.edit("= 5", "= 3") }}
	})
}

func TestPlanningLeavesTheCopyOfTheRecordToUp(t *testing.T) {
	s := newCluster(t, "a1", "b1", "c1")
	copied := s.run.Dir.Path(RecordObject)
	must.NoError(t, os.Remove(copied))
	plan := s.plan()
	if _, err := os.Stat(copied); !errors.Is(err, os.ErrNotExist) {
		t.Fatalf("planning has written %s: %v", RecordObject, err)
	}
	must.NoError(t, plan.Group.CopyRecord())
	if got := s.read(RecordObject); got != string(s.account.notes) {
		t.Errorf("the copy is %s", got)
	}
}

func TestReaderPlansWithoutALoginOrAKey(t *testing.T) {
	s := newCluster(t, "a1", "b1", "c1")
	s.role = operator.Reader
	location := must.Get(s.open().Locate(t.Context(), s.run))
	s.account.noLogin = errors.New("no credentials")
	_, err := s.open().Locate(t.Context(), s.run)
	expectError(t, err, "no credentials")
	expectError(t, err, "pull the directory")

	must.NoError(t, s.run.Dir.UpdateRecord(func(r *clusterdir.Record) { r.Location = location }))
	must.NoError(t, os.Remove(s.run.Dir.Path("keys/"+pki.RootKeyFile)))
	if got := summary(s.plan()); got != "" {
		t.Errorf("the plan is %s", got)
	}
	s.edit("= 3", "= 5")
	expectError(t, s.plan().Prepare[0].Check(t.Context()), "no credentials")

	// The directory may not know the machine, and an empty plan would be a success.
	s.run.Options.Replace = []string{"d1"}
	expectError(t, s.plan().Blocked, "no credentials")
	s.run.Options = clusterdir.Options{Restore: "archive"}
	expectError(t, s.plan().Blocked, "no credentials")
}

func TestMachineOfAnUnfinishedRestoreCanBeReplaced(t *testing.T) {
	s := newCluster(t, "a1")
	s.updateRecord(func(n *record) { n.Applied.Restore = true })
	s.run.Options = clusterdir.Options{Restore: "archive", Replace: []string{"a1"}}
	s.open()
	plan := must.Get(reconcile.PlanMachines(t.Context(), s.run, s.view, s.run.Image, unchanged{view: s.view}))
	must.NoError(t, plan.Add[0].Destroys.Release(t.Context()))
}

type unchanged struct {
	reconcile.Cluster
	view clusterdir.View
}

func (c unchanged) Observe(context.Context) (clusterdir.View, error) { return c.view, nil }

func TestClientsHaveIPv4Addresses(t *testing.T) {
	check := AskClients().Check
	must.NoError(t, check("10.0.0.0/8"))
	expectError(t, check("fd00::/64"), "IPv4")
	expectError(t, check("office"), "office")
}

func TestFirstNodesKeepTheirFileUntilSomethingElseChanges(t *testing.T) {
	s := newCluster(t, "a1")
	expect := func(n clusterdir.Node, want string) {
		t.Helper()
		if got := must.Get(s.open().NodeConfig(t.Context(), s.run, n)); string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	expect(s.view.Nodes[0], founderConfig)
	expect(clusterdir.Node{}, memberConfig)
	s.updateRecord(func(n *record) { n.NodeConfig += "server {}" })
	expect(s.view.Nodes[0], memberConfig+"server {}")
}

func TestSharedCertificateNeedsNoRunOfUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newCluster(t, "a1", "b1", "c1")
		shared := must.Get(tls.X509KeyPair(s.account.secret, s.account.secret))
		root := must.Get(pki.OpenRoot(s.run.Dir.Path(clusterdir.KeysDir)))
		if !shared.Leaf.NotAfter.Equal(root.Certificate.NotAfter) {
			t.Errorf("the certificate ends on %s, and the root CA on %s", shared.Leaf.NotAfter, root.Certificate.NotAfter)
		}
		time.Sleep(time.Until(root.Certificate.NotAfter) - time.Hour)
		if got := summary(s.plan()); got != "" {
			t.Errorf("the plan is %q", got)
		}
	})
}

func TestSharedCertificateOfOneYearIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newCluster(t, "a1", "b1", "c1")
		first := must.Get(tls.X509KeyPair(s.account.secret, s.account.secret))
		root := must.Get(pki.OpenRoot(s.run.Dir.Path(clusterdir.KeysDir)))
		first.Leaf = must.Get(root.SignNode(first.Leaf.PublicKey, first.Leaf.DNSNames, 365*24*time.Hour))
		s.updateRecord(func(n *record) { n.Certificate = string(root.Chain(first.Leaf)) })
		must.NoError(t, s.plan().PowerOn[0].Do(t.Context()))
		second := must.Get(tls.X509KeyPair(s.account.secret, s.account.secret))
		if got := summary(s.plan()); got != "" || !second.Leaf.NotAfter.After(first.Leaf.NotAfter) {
			t.Errorf("the certificate ends on %s, and the plan is %q", second.Leaf.NotAfter, got)
		}
		if strings.Contains(s.read(RecordObject), "PRIVATE") {
			t.Error("the notes contain the key")
		}
	})
}

func TestOpenNamesTheMistake(t *testing.T) {
	for _, c := range [][3]string{
		{"= 3", "= 4", "3, 5, 7 or 9"},
		{"= 3", "= local.size", "node_count must be set to a plain number"},
		{"= 3", "= = 3", "main.tf:8"},
		{"var.up.bootstrap", "true", "bootstrap = var.up.bootstrap"},
	} {
		s := newScene(t)
		s.edit(c[0], c[1])
		_, err := s.cloud().Open(s.run.Dir)
		expectError(t, err, c[2])
	}
}

func FuzzRootAndNotes(f *testing.F) {
	f.Add(must.Get(os.ReadFile("testdata/root/main.tf")))
	f.Add(record{Schema: notesSchema, NodeConfig: founderConfig}.bytes())
	f.Fuzz(func(t *testing.T, content []byte) {
		_ = newRoot().add(RootFile, content)
		n, err := parseNotes(content)
		if err == nil && content != nil && !bytes.Equal(must.Get(parseNotes(n.bytes())).bytes(), n.bytes()) {
			t.Error("the notes change when they are written")
		}
	})
}

func TestExistingKeyIsAnotherSeal(t *testing.T) {
	s := newScene(t)
	own := s.open().Cluster().Seal
	s.edit("= 3", "= 3\nexisting_key = { arn = \"other\" }")
	if got := s.open().Cluster().Seal; own == "" || !strings.Contains(got, "other") {
		t.Errorf("the seal was %q, and is %q", own, got)
	}
}
