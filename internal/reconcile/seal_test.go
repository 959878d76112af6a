package reconcile

import (
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestSealIsRecordedOnlyOnceTheNodesHaveIt(t *testing.T) {
	u := newUp(t, "alice")
	u.lease = must.Get(newLease(t.Context(), quorumtest.New("a"), nil))
	u.Provider = threeNodes{seal: "transit"}
	v := viewOf("active", "standby", "standby")
	for _, f := range []observedState{
		{view: v, due: comparison.Result{OtherConfig: v.Nodes[:1]}},
		{view: v, machines: MachinePlan{Add: actions(kindCreate, named("Install")...)}},
		{view: v, machines: MachinePlan{Group: &platform.Group{ConfigMayChange: true}}},
		{view: viewOf(silent, silent, silent)},
	} {
		f.record.Seal = "shamir"
		must.NoError(t, u.recordSeal(&f))
		f.machines.Prepare = actions(kindProvision, named("Apply")...)
		requireError(t, u.plan(f).blocked, "imagebuild help change-seal")
	}
	f := observedState{view: v, record: clusterdir.Record{Seal: "shamir"}}
	must.NoError(t, u.recordSeal(&f))
	if stored := must.Get(u.Dir.Record()).Seal; stored != "transit" || f.record.Seal != stored {
		t.Errorf("the file has the seal %q, and the plan gets %q", stored, f.record.Seal)
	}
}
