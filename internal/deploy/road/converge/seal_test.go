package converge

import (
	"testing"

	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestSealIsRecordedOnlyOnceTheNodesHaveIt(t *testing.T) {
	u := newUp(t, "alice")
	u.ledger = &ledger{}
	u.Site = threeNodes{seal: "transit"}
	v := viewOf("active", "standby", "standby")
	for _, f := range []facts{
		{view: v, otherConfig: v.Nodes[:1]},
		{view: v, work: road.Work{Add: named("Install")}},
		{view: v, work: road.Work{ConfigMayChange: true}},
		{view: viewOf(silent, silent, silent)},
	} {
		f.record.Seal = "shamir"
		must.NoError(t, u.noteSeal(&f))
		f.work.Prepare = named("Apply")
		requireError(t, u.plan(f).blocked, "docs/guides/seals.md")
	}
	f := facts{view: v, record: road.Record{Seal: "shamir"}}
	must.NoError(t, u.noteSeal(&f))
	if stored := must.Get(u.Dir.Record()).Seal; stored != "transit" || f.record.Seal != stored {
		t.Errorf("the file has the seal %q, and the plan gets %q", stored, f.record.Seal)
	}
}
