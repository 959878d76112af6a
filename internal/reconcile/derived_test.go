package reconcile

import (
	"errors"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestContradictionAllowsOnlyARevival(t *testing.T) {
	u := newUp(t, "alice")
	due := comparison.Result{Contradictions: derived.Differences{{Err: errors.New("two lists differ"), Effect: derived.BlocksChanges}}}
	if u.compareDerived(&observedState{due: due}) == nil {
		t.Error("a first start goes on")
	}
	f := observedState{due: due, view: viewOf(operator.ServerActive, operator.ServerStandby, silent), machines: MachinePlan{
		PowerOn: actions(kindPowerOn, named("switch on")...), Replace: actions(kindCreate, named("replace")...), Repairs: true,
	}}
	must.NoError(t, u.compareDerived(&f))
	p := u.plan(f)
	if p.blocked == nil || !slices.Contains(p.titles(), "switch on") || slices.Contains(p.titles(), "replace") {
		t.Errorf("the plan is %q, and ends with %v", p.titles(), p.blocked)
	}
}
