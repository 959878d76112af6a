package vm

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/platformtest"
)

const database = "orders.example.net:5432"

var restoring = clusterdir.Options{Restore: "archive"}

// leaveOriginal starts a cluster that uses a database, and takes its directory to a network without it. It returns the labels
// of the original's machines.
func (m *model) leaveOriginal() (labels []string) {
	m.edit(`egress *= \[\]`, `egress = ["`+database+`"]`)
	m.start()
	for label := range m.guests {
		labels = append(labels, label)
	}
	clear(m.guests)
	m.raft = nil
	return labels
}

func (m *model) changeMACs() { m.edit(`(mac *= ")[0-9a-f]{2}`, "${1}06") }

func (m *model) changeAddresses() { m.edit(`192\.0\.2\.1([123])`, "192.0.2.2$1") }

func (m *model) destroyScripts() []string {
	return must.Get(filepath.Glob(m.dir.Path(scriptsDir + "/destroy-*")))
}

func (m *model) requireEgress(want bool) {
	m.t.Helper()
	for _, g := range m.guests {
		if bytes.Contains(g.files[seed.Config], []byte(database)) != want {
			m.t.Fatalf("%s has this node.hcl:\n%s", g.Name, g.files[seed.Config])
		}
	}
}

func TestCopyLeavesTheOriginalAloneInEveryRun(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		original := m.leaveOriginal()
		m.changeMACs()
		m.changeAddresses()
		must.NoError(t, m.up(restoring))
		pending := m.up(restoring)
		m.obey(m.scriptsOf(pending)...)
		must.NoError(t, m.up(restoring))
		m.raft = quorumtest.New("192.0.2.21")
		m.start()
		m.requireEgress(false)
		if left := m.destroyScripts(); len(left) > 0 {
			t.Errorf("the copy has written %q", left)
		}
		for _, task := range pending.(*clusterdir.Pending).Tasks {
			if strings.Contains(task.Text, "commit") {
				t.Errorf("the copy is told: %s", task.Text)
			}
		}
		isOriginal := func(recorded Machine) bool { return slices.Contains(original, recorded.Label) }
		if known := must.Get(Recorded(m.dir.Path(recordsFile))); slices.ContainsFunc(known, isOriginal) {
			t.Errorf("a teardown would destroy %+v", known)
		}

		must.NoError(t, os.RemoveAll(m.dir.Path(clusterdir.CopyDir)))
		promoted := must.Get(m.open().ForNewMachines(&clusterdir.Run{Dir: m.dir}))
		if !bytes.Contains(promoted.Machines[0].NodeHCL, []byte(database)) {
			t.Error("the real cluster does not reach its database")
		}
	})
}

func TestCopyNeedsItsOwnMACAddresses(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.leaveOriginal()
		requireError(t, m.up(restoring), "help copy")
		m.changeAddresses()
		requireError(t, m.up(restoring), "prod-1, prod-2, prod-3 may still exist")
	})
}

func TestCopyAtTheOriginalsAddressesIsWarned(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.leaveOriginal()
		m.changeMACs()
		work := m.plan(restoring)
		if len(work.Copy) != 1 || len(platformtest.Actions(work)) != 1 || !strings.Contains(strings.Join(work.Warnings, ""), "cut off") {
			t.Errorf("the work is %+v", work)
		}
	})
}

func TestRealRestoreElsewhereNamesAllMachinesAndReachesItsDatabase(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.leaveOriginal()
		m.changeMACs()
		m.changeAddresses()
		m.edit(`"prod-3"`, `"new-3"`)
		named := clusterdir.Options{Restore: "archive", Replace: []string{"prod-1", "prod-2"}}
		requireError(t, m.up(named), "add --replace-machine prod-3")
		named.Replace = append(named.Replace, "prod-3")
		m.obey(m.scriptsOf(m.up(named))...)
		must.NoError(t, m.up(restoring))
		m.requireEgress(true)
		if m.dir.IsCopy() || len(m.guests) != 1 || len(m.destroyScripts()) != 3 {
			t.Errorf("there are %d machines, and the scripts %q", len(m.guests), m.destroyScripts())
		}
	})
}

func TestTeardownOfAnEditedCloneSparesTheOriginal(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.leaveOriginal()
		m.changeMACs()
		m.changeAddresses()
		_, err := m.open().PlanTeardown(t.Context(), &clusterdir.Run{Dir: m.dir}, clusterdir.View{})
		requireError(t, err, "describes none of the machines")
	})
}

func TestCopyReachesNoReceiverOfTheOriginal(t *testing.T) {
	const auth = `auth "cert" {}`
	for added, refused := range map[string]string{
		`proxy { url = "http://proxy.example.net:3128" }`:                               "",
		`telemetry { otlp_endpoint = "https://otlp.example.net:4318" }`:                 "otlp.example.net",
		`join { srv = "_vault._tcp.example.net" }`:                                      "_vault._tcp.example.net",
		"join {\nleader { address = \"https://192.0.2.99:8200\" }\n}":                   "192.0.2.99",
		"server {\ntelemetry {\nstatsite_address = \"statsite.example.net:8125\"\n}\n}": "statsite.example.net",
	} {
		m := newModel(t, libvirt)
		m.edit(auth, auth+"\n"+added)
		m.edit(`strict_egress *= true`, "log_receivers = [\"192.0.2.7\"]\nstrict_egress = false")
		m.edit(`cluster_peers *= \[\]`, `cluster_peers = ["192.0.2.0/24"]`)
		must.NoError(t, m.dir.BecomeCopy())
		err := m.open().CheckRun(&clusterdir.Run{Dir: m.dir})
		if refused == "" {
			must.NoError(t, err)
			continue
		}
		requireError(t, err, "reach "+refused)
	}
}

func TestRemovedMachineIsATaskUntilItIsGone(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		tasks := func() []clusterdir.Task {
			return must.Get(platform.RemovalTasks(&clusterdir.Run{Dir: m.dir, Provider: m.open()}))
		}
		m.start()
		label := m.at(third).Label
		m.edit(`(?s)machine "prod-3".*`, "")
		scripts := m.scriptsOf(m.up(clusterdir.Options{}))
		must.NoError(t, m.up(clusterdir.Options{}))
		if left := tasks(); len(left) != 1 || !strings.Contains(left[0].Text, label) {
			t.Fatalf("while the machine runs, the tasks are %v", left)
		}
		m.obey(scripts...)
		must.NoError(t, m.up(clusterdir.Options{}))
		m.requireSettled(2)
		if left := tasks(); len(left) > 0 {
			t.Errorf("the tasks are still %v", left)
		}
	})
}
