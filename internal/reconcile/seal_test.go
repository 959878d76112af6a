package reconcile

import (
	"context"
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestSealIsRecordedOnlyOnceTheNodesHaveIt(t *testing.T) {
	u := newUp(t, "alice")
	u.lease = must.Get(newLease(t.Context(), quorumtest.New("a"), nil))
	u.Provider = threeNodes{seal: "transit"}
	v := viewOf("active", "standby", "standby")
	planAfter := func(change func(*planner)) *plan {
		f := u.plannerFor(v)
		f.record.Seal = "shamir"
		f.machines.Prepare = actions(kindProvision, named("Apply")...)
		change(f)
		p := u.plan(f)
		must.NoError(t, u.keepFindings(p))
		return p
	}
	for _, change := range []func(*planner){
		func(f *planner) { f.due.OtherConfig = v.Nodes[:1] },
		func(f *planner) { f.machines.Add = actions(kindCreate, named("Install")...) },
		func(f *planner) { f.machines.Group = &platform.Group{ConfigMayChange: true} },
		func(f *planner) { f.view = viewOf(silent, silent, silent) },
	} {
		requireError(t, planAfter(change).blocked, "imagebuild help change-seal")
	}
	if stored := must.Get(u.Dir.Record()).Seal; stored != "" {
		t.Errorf("the file has the seal %q already", stored)
	}
	must.NoError(t, planAfter(func(*planner) {}).blocked)
	if stored := must.Get(u.Dir.Record()).Seal; stored != "transit" {
		t.Errorf("the file has the seal %q", stored)
	}
}

type describedNodes struct{ threeNodes }

func (s describedNodes) NodeConfig(_ context.Context, _ *clusterdir.Run, n clusterdir.Node) ([]byte, error) {
	return []byte(n.Name + " with " + s.seal), nil
}

func TestRefusedChangeOfTheSealLeavesTheFileOfEachMachine(t *testing.T) {
	u := newUp(t, "alice")
	u.Provider = describedNodes{threeNodes{seal: "transit"}}
	v := viewOf("active", "standby", "standby")
	f := u.plannerFor(v)
	f.record.Seal = "shamir"
	f.due.OtherConfig = v.Nodes

	must.NoError(t, u.writeSealFiles(t.Context(), u.plan(f)))

	for _, n := range v.Nodes {
		if got := string(must.Get(os.ReadFile(u.Dir.Path(sealFilesDir + "/" + n.Name + ".hcl")))); got != n.Name+" with transit" {
			t.Errorf("%s has the file %q", n.Name, got)
		}
	}
}
