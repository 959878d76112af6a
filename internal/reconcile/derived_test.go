package reconcile

import (
	"errors"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

type contradictory struct{ threeNodes }

func (contradictory) Facts() derived.Facts {
	return derived.Facts{Differences: derived.Differences{{Err: errors.New("two lists differ"), Effect: derived.BlocksChanges}}}
}

func TestContradictionAllowsOnlyARevival(t *testing.T) {
	u := newUp(t, "alice")
	u.Provider = contradictory{}
	if u.compareDerived(&observedState{}) == nil {
		t.Error("a first start goes on")
	}
	f := observedState{view: viewOf(operator.ServerActive, operator.ServerStandby, silent), machines: MachinePlan{
		PowerOn: actions(kindPowerOn, named("switch on")...), Replace: actions(kindCreate, named("replace")...), Repairs: true,
	}}
	must.NoError(t, u.compareDerived(&f))
	p := u.plan(f)
	if p.blocked == nil || !slices.Contains(p.titles(), "switch on") || slices.Contains(p.titles(), "replace") {
		t.Errorf("the plan is %q, and ends with %v", p.titles(), p.blocked)
	}
}
