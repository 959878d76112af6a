package baremetal

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
	"github.com/strongroom/strongroom/internal/reconcile"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/platformtest"
)

// The steps run against BMCs and nodes in internal/e2e/life. These tests connect to nothing.

func settings() clusterdir.Settings {
	s := clusterdir.Settings{Cluster: "prod", Hostname: "vault.example.net", Server: "vault", Nodes: 3,
		Answers: map[string][]string{
			"node-address": {"192.0.2.11/24"}, "gateway": {"192.0.2.1"}, "dns": {"192.0.2.2"},
			"clients": {"198.51.100.0/24"}, "operators": {"192.0.2.5"}, installHostFlag: {"192.0.2.5"},
			diskFlag: {"size:1TB-2TB"}, usernameFlag: {`a"${b}\`}, passwordFlag: {"hunter2"},
			"backup-store": {"https://s3.example.net/backups"}, "backup-region": {"eu"},
			"backup-access-key": {"id"}, "backup-secret-key-file": {"hunter2"},
			machineFlag: {"02:00:00:00:00:01@bmc-1.invalid", "02:00:00:00:00:02@bmc-2.invalid", "02:00:00:00:00:03@bmc-3.invalid"},
		}}
	for _, q := range bake.Questions() {
		if q.Default != nil {
			s.Answers[q.Flag] = q.Default(s)
		}
	}
	return s
}

func write(t *testing.T, dir clusterdir.Directory, name string, content []byte) {
	must.NoError(t, os.MkdirAll(filepath.Dir(dir.Path(name)), 0o755))
	must.NoError(t, os.WriteFile(dir.Path(name), content, 0o644))
}

func newDirectory(t *testing.T, s clusterdir.Settings) clusterdir.Directory {
	dir := clusterdir.Directory(t.TempDir())
	draft := must.Get(Platform{}.Draft(s))
	maps.Copy(draft.Files, must.Get(bake.Draft(s, draft.Image)))
	platformtest.AddPublicKeys(draft.Files)
	draft.Files[clusterdir.SeedPublicKey] = must.Get(signature.PublicPEM(must.Get(nodekey.New()).Public()))
	for name, content := range draft.Files {
		write(t, dir, name, content)
	}
	return dir
}

func open(dir clusterdir.Directory) provider { return must.Get(Platform{}.Open(dir)).(provider) }

func plan(t *testing.T, r *clusterdir.Run, v clusterdir.View) reconcile.MachinePlan {
	r.Provider = open(r.Dir)
	return must.Get(reconcile.PlanMachines(t.Context(), r, v, r.Image, nil))
}

func TestPlatformSuite(t *testing.T) {
	platformtest.Run(t, func(t *testing.T) platformtest.Fixture {
		r, v := installedRack(t)
		r.Access = reader{} // No BMC is asked.
		kept, _, _ := strings.Cut(string(open(r.Dir).Content), `machine "prod-2"`)
		return platformtest.Fixture{Run: r, View: v,
			Open:   func() clusterdir.Provider { return open(r.Dir) },
			Shrink: func() { write(t, r.Dir, inventoryFile, []byte(kept)) }}
	})
}

func requireError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), text) {
		t.Errorf("the error is %v, and should contain %q", err, text)
	}
}

func TestNewInventoryHasEveryProtectionAndNoSecret(t *testing.T) {
	s := open(newDirectory(t, settings()))
	m := s.Written.Machines[2]
	c := m.Config
	isProtected := c.Firewall.HideUninitialised && c.Firewall.StrictEgress && c.Recovery != nil && c.Snapshot != nil
	if !isProtected || m.Address != "192.0.2.13" || m.BMC.Username != `a"${b}\` || strings.Contains(string(s.Content), "hunter2") {
		t.Errorf("the inventory is:\n%s", s.Content)
	}
}

func TestSettingsThatDoNotFitTogetherAreRefused(t *testing.T) {
	for want, answers := range map[string]map[string][]string{
		"has no address after 192.0.2.254": {"node-address": {"192.0.2.253/24"}},
		"not of the gateway":               {"gateway": {"192.0.2.12"}},
		"in none of the nodes' networks":   {"gateway": {"198.51.100.1"}},
		"no time server":                   {"dns": nil},
	} {
		s := settings()
		maps.Copy(s.Answers, answers)
		_, err := Platform{}.Draft(s)
		requireError(t, err, want)
	}
	s := settings()
	s.Answers[machineFlag] = []string{"02:00:00:00:00:01@a.invalid"}
	requireError(t, fitsOtherMachines(s, "02-00-00-00-00-01@b.invalid"), "has the MAC address 02:00:00:00:00:01 already")
}

func TestHalfEditedInventoryIsRefused(t *testing.T) {
	s := settings()
	s.Answers[machineFlag] = nil
	_, err := Platform{}.Open(newDirectory(t, s))
	requireError(t, err, "replace <fill in> in these lines")

	dir := newDirectory(t, settings())
	const ownPort = `:00:22"
node {
  network {
    ethernet "main" {
      match { macaddress = "02:00:00:00:00:02" }
      dhcp4 = true
    }
  }
}`
	write(t, dir, inventoryFile, []byte(strings.Replace(string(open(dir).Content), `:00:02"`, ownPort, 1)))
	_, err = Platform{}.Open(dir)
	requireError(t, err, "prod-2: mac is 02:00:00:00:00:22")
}

// installedRack returns a directory whose three machines serve.
func installedRack(t *testing.T) (*clusterdir.Run, clusterdir.View) {
	r := &clusterdir.Run{Dir: newDirectory(t, settings())}
	first := must.Get(open(r.Dir).ForNewMachines(r))
	must.NoError(t, r.Dir.UpdateRecord(func(record *clusterdir.Record) { record.ClusterID = "id" }))
	p := driver{provider: open(r.Dir), run: r}
	members := &operator.Members{Current: true}
	var v clusterdir.View
	for _, m := range first.Machines {
		write(t, r.Dir, "rack.state/"+m.Name+".json", fmt.Appendf(nil, `{"stage": "installed", "mac": %q}`, m.MAC))
		must.NoError(t, p.rememberBlocks(p.run.Dir, m.Name))
		members.List = append(members.List, operator.Member{NodeID: m.Name, Host: m.Address})
		status := &operator.NodeStatus{Certificate: &operator.Validity{}, Members: members, ConfigDigest: node.Digest(m.NodeHCL),
			Server: operator.ServerStatus{State: operator.ServerStandby}, Image: operator.Image{FeatureLevel: feature.Current}}
		v.Nodes = append(v.Nodes, clusterdir.Node{Node: &nodeclient.Node{Address: m.Address + ":9811"}, Name: m.Name, Status: status})
	}
	return r, v
}

func TestNoNewMachineOfAnExistingClusterCanBootstrap(t *testing.T) {
	r, v := installedRack(t)
	s := open(r.Dir)
	if must.Get(s.ForNewMachines(r)).Machines[0].Config.Bootstrap != nil {
		t.Error("the successor of the first machine has a bootstrap block")
	}
	for _, n := range v.Nodes {
		if node.Digest(must.Get(s.NodeConfig(t.Context(), r, n))) != n.Status.ConfigDigest {
			t.Errorf("%s would be reloaded", n.Name)
		}
	}
}

func TestDeletedMachineIsErasedButRenamedOneIsNot(t *testing.T) {
	r, v := installedRack(t)
	kept, last, _ := strings.Cut(string(open(r.Dir).Content), `machine "prod-3"`)
	write(t, r.Dir, inventoryFile, []byte(kept))
	work := plan(t, r, v)
	if len(work.Remove) != 1 || !strings.HasPrefix(work.Remove[0].Title, "Remove prod-3") || work.Blocked != nil {
		t.Errorf("after the deletion: %+v", work)
	}

	write(t, r.Dir, inventoryFile, []byte(kept+`machine "third"`+last))
	v.Nodes[2].Name = "third"
	work = plan(t, r, v)
	if len(work.Remove) > 0 || work.Blocked != nil {
		t.Errorf("after the renaming: %+v", work)
	}

	write(t, r.Dir, inventoryFile, []byte(kept))
	must.NoError(t, os.RemoveAll(r.Dir.Path(blocksDir)))
	requireError(t, plan(t, r, v).Blocked, "no machine block describes the member at 192.0.2.13")
}

func TestRestoreIsBlockedWhileAnOldMachineKeepsItsDisk(t *testing.T) {
	r, _ := installedRack(t)
	newHardware := strings.NewReplacer(":00:01", ":00:11", ":00:02", ":00:12")
	write(t, r.Dir, inventoryFile, []byte(newHardware.Replace(string(open(r.Dir).Content))))
	r.Options.Restore = "archive"
	requireError(t, plan(t, r, clusterdir.View{}).Blocked, "prod-3 may still exist")

	r.Options.Replace = []string{"prod-3"}
	requireError(t, plan(t, r, clusterdir.View{}).Blocked, "prod-1, prod-2 may still exist")

	r.Options.Replace = []string{"prod-1", "prod-2", "prod-3"}
	work := plan(t, r, clusterdir.View{})
	if work.Blocked != nil || len(work.Add) != 4 || !strings.Contains(work.Add[3].Title, "disks of prod-1,") {
		t.Errorf("with --replace-machine: %+v", work)
	}
}

func TestRestoreOnOtherHardwareIsACopyUnlessTheMachinesAreNamed(t *testing.T) {
	for _, prefix := range []string{"prod-", "drill-"} {
		r, _ := installedRack(t)
		other := strings.NewReplacer(":00:0", ":00:1", `machine "prod-`, `machine "`+prefix)
		write(t, r.Dir, inventoryFile, []byte(other.Replace(string(open(r.Dir).Content))))
		r.Options = clusterdir.Options{Restore: "archive", Replace: []string{"prod-1", "prod-2", "prod-3"}}
		r.Access = reader{} // No BMC is asked.
		if work := plan(t, r, clusterdir.View{}); work.Blocked != nil || len(work.Copy) > 0 || work.Add[2].Destroys == nil {
			t.Errorf("%s: the real restore is %+v", prefix, work)
		}

		r.Options.Replace = nil
		work := plan(t, r, clusterdir.View{})
		if len(work.Copy) != 1 || len(work.Add) > 0 {
			t.Fatalf("%s: the practice is %+v", prefix, work)
		}
		must.NoError(t, work.Copy[0].Do(t.Context()))
		if work := plan(t, r, clusterdir.View{}); work.Blocked != nil || len(work.Add) != 1 || work.Add[0].Destroys != nil {
			t.Errorf("%s: the plan of the copy is %+v", prefix, work)
		}
		r.Options = clusterdir.Options{}
		if later := plan(t, r, clusterdir.View{}); len(later.Remove) > 0 {
			t.Errorf("%s: a later run would do this: %s", prefix, later.Remove[0].Title)
		}
	}
}

func TestRestoreErasesTheFirstMachineUnlessItHasInstalledIt(t *testing.T) {
	r, v := installedRack(t)
	r.Options = clusterdir.Options{Restore: "archive", Replace: []string{"prod-1", "prod-2", "prod-3"}}
	r.Access = reader{} // No BMC is asked.
	s := open(r.Dir)
	requireErasure := func(situation string, want bool) {
		t.Helper()
		title := plan(t, r, v).Add[0].Title
		if strings.Contains(title, "DISK of prod-1") != want {
			t.Errorf("%s: the first step is: %s", situation, title)
		}
	}
	first := v.Nodes[0].Status
	first.Server.State = operator.ServerDown
	requireErasure("its disk is broken", true)

	first.Server.State = operator.ServerUninitialized
	requireErasure("it was reset, and hides its server", true)

	first.ConfigDigest = node.Digest(must.Get(s.ForNewMachines(r)).Machines[0].NodeHCL)
	requireErasure("it waits for the archive", false)

	write(t, r.Dir, backups.ProgressFile, nil)
	v.Nodes[0].Status = nil
	requireErasure("it has got the archive, and is silent", false)
}

type reader struct{ clusterdir.Access }

func (reader) Person() (string, operator.Role) { return "ci", operator.Reader }

func TestReaderIsNotToldThatASilentNodeHasAnEmptyDisk(t *testing.T) {
	r, v := installedRack(t)
	r.Access = reader{}
	v.Nodes[1].Status = nil
	if title := plan(t, r, v).Add[0].Title; strings.Contains(title, "empty") {
		t.Errorf("the step is: %s", title)
	}
}

func TestExchangedMachinesAreNoticedAndReplacedInTurn(t *testing.T) {
	r, v := installedRack(t)
	v.Nodes[1].Status.MACs = []string{"02:00:00:00:00:12"}
	v.Nodes[2].Status.MACs = []string{"02:00:00:00:00:13"}
	r.Options.Replace = []string{"prod-2"}
	work := plan(t, r, v)
	requireError(t, work.Blocked, "--replace-machine prod-3")
	if !work.Repairs || len(work.Replace) != 1 {
		t.Errorf("prod-2 is not replaced: %+v", work)
	}
}

func TestInventoryThatIsEditedDuringARunIsNotTakenForApplied(t *testing.T) {
	r, v := installedRack(t)
	s := open(r.Dir)
	write(t, r.Dir, inventoryFile, []byte(strings.Replace(string(s.Content), `"6h"`, `"1h"`, 1)))
	_, err := s.List(t.Context(), r, v, r.Image)
	requireError(t, err, "has changed")
}

func TestClusterWithoutItsFirstMachineIsNotTakenForAnAdoptedOne(t *testing.T) {
	dir := newDirectory(t, settings())
	content := string(open(dir).Content)
	before, _, _ := strings.Cut(content, `machine "prod-1"`)
	second := strings.Index(content, `machine "prod-2"`)
	write(t, dir, inventoryFile, []byte(before+content[second:]))
	if open(dir).Cluster().Adopted {
		t.Error("the cluster counts as adopted")
	}
}

func TestRestoreErasesNoMachineThatMayStillRunAMember(t *testing.T) {
	for state, isErased := range map[[2]string]bool{
		{"off", ""}: true, {"on", operator.ServerDown}: true,
		{"on", ""}: false, {"on", operator.ServerSealed}: false, {"", operator.ServerActive}: false,
	} {
		if err := checkIdle(rack.Status{Power: state[0], Server: state[1]}); isErased != (err == nil) {
			t.Errorf("with the power and the server %q: %v", state, err)
		}
	}
}

func TestSealIsNamedByItsKindAndItsKey(t *testing.T) {
	dir := newDirectory(t, settings())
	first := string(open(dir).Content)
	const key = `awskms kms_key_id=a region=eu-west-1`
	for setting, want := range map[string]string{"": key, `role_session_name = "other"`: key, "disabled = true": "shamir after " + key} {
		block := "\nnode {\nseal \"awskms\" {\nkms_key_id = \"a\"\nregion = \"eu-west-1\"\n" + setting + "\n}\n"
		write(t, dir, inventoryFile, []byte(strings.Replace(first, "\nnode {\n", block, 1)))
		if got := open(dir).Cluster().Seal; got != want {
			t.Errorf("the seal is %q instead of %q", got, want)
		}
	}
}

func TestNewImageHasTheFirmwareOfNetworkCards(t *testing.T) {
	template := must.Get(os.ReadFile(newDirectory(t, settings()).Path(bake.TemplateFile)))
	if !strings.Contains(string(template), "network_firmware = true") {
		t.Errorf("the template is:\n%s", template)
	}
}

func TestRecordsFollowAnotherAddressAndName(t *testing.T) {
	r, _ := installedRack(t)
	edit := strings.NewReplacer("192.0.2.13", "192.0.2.23", "prod-3", "third")
	write(t, r.Dir, inventoryFile, []byte(edit.Replace(string(open(r.Dir).Content))))
	s := open(r.Dir)
	machines := must.Get(s.Locate(t.Context(), r)).Machines
	if fmt.Sprint(machines[1].Earlier, machines[2].Earlier) != "[] [192.0.2.13]" {
		t.Fatalf("the machines are %+v", machines)
	}
	machines[2].NodeID = "new-id"
	must.NoError(t, s.RecordAddresses(r, machines[2:]))
	if after := must.Get(s.Locate(t.Context(), r)).Machines[2]; after.Earlier != nil || after.NodeID != "new-id" {
		t.Errorf("afterwards, the machine is %+v", after)
	}
	for _, old := range []string{r.Dir.Path("rack.state/prod-3.json"), blockPath(r.Dir, "prod-3")} {
		if _, err := os.Stat(old); err == nil {
			t.Errorf("%s is left", old)
		}
	}
}

func TestMoveWithAnExchangeOfNamesChangesNoOtherRecord(t *testing.T) {
	r, _ := installedRack(t)
	edit := strings.NewReplacer("192.0.2.13", "192.0.2.23", "prod-3", "prod-2", "prod-2", "prod-3")
	write(t, r.Dir, inventoryFile, []byte(edit.Replace(string(open(r.Dir).Content))))
	s := open(r.Dir)
	moved := must.Get(s.Locate(t.Context(), r)).Machines[2]
	moved.NodeID = "new-id"
	must.NoError(t, s.RecordAddresses(r, []clusterdir.Placement{moved}))
	after := must.Get(s.Locate(t.Context(), r)).Machines
	if after[1].NodeID != "" || after[2].NodeID != "new-id" || after[2].Earlier != nil {
		t.Errorf("afterwards, the machines are %+v", after)
	}
}
