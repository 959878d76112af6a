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
	if (&planner{Run: u.Run, due: due}).checkContradictions() == nil {
		t.Error("a first start goes on")
	}
	f := u.plannerFor(viewOf(operator.ServerActive, operator.ServerStandby, silent))
	f.due = due
	f.machines = MachinePlan{
		PowerOn: actions(kindPowerOn, named("switch on")...), Replace: actions(kindCreate, named("replace")...), Repairs: true,
	}
	must.NoError(t, f.checkContradictions())
	p := u.plan(f)
	if p.blocked == nil || !slices.Contains(p.titles(), "switch on") || slices.Contains(p.titles(), "replace") {
		t.Errorf("the plan is %q, and ends with %v", p.titles(), p.blocked)
	}
}
