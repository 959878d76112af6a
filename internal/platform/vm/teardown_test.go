package vm

import (
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/reconcile"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (m *model) planTeardown() platform.Teardown {
	live := modelCluster{m, m.open()}
	r := &clusterdir.Run{Dir: m.dir, Provider: live.site, Access: m, Options: clusterdir.Options{Destroy: true}, Output: &m.printed}
	return must.Get(reconcile.PlanTeardown(m.t.Context(), r, must.Get(live.Observe(m.t.Context())), live))
}

func TestTeardownWithScriptsEndsWhenNoNodeAnswers(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		scripts := m.scriptsOf(m.planTeardown().Destroy[0].Do(t.Context()))
		if len(scripts) != 3 || len(m.guests) != 3 {
			t.Fatalf("the scripts are %q, and %d machines are left", scripts, len(m.guests))
		}
		m.obey(scripts[1:]...)

		must.NoError(t, os.RemoveAll(m.dir.Path(clusterdir.OutDir))) // Another computer goes on.
		teardown := m.planTeardown()
		if names := platform.Names(teardown.Machines); len(names) != 1 {
			t.Errorf("the remaining machines are %q", names)
		}
		m.obey(m.scriptsOf(teardown.Destroy[0].Do(t.Context()))...)

		teardown = m.planTeardown()
		must.NoError(t, teardown.Destroy[0].Do(t.Context()))
		if left := must.Get(teardown.Left(t.Context())); len(teardown.Machines) > 0 || len(m.guests) > 0 || len(left) != 3 {
			t.Errorf("the last run destroys %v, and leaves %v", teardown.Machines, left)
		}
		if steps := m.planTeardown().Destroy; len(steps) > 0 {
			t.Errorf("a further run has the step %s", steps[0].Title)
		}

		m.bake()
		must.NoError(t, m.dir.UpdateRecord(func(r *clusterdir.Record) { r.Teardown.Finished = true })) // As destroy does at its end.
		if restore := m.plan(clusterdir.Options{Restore: "archive"}); restore.Blocked != nil || restore.Add[0].Destroys != nil {
			t.Errorf("the plan of a restore is %+v", restore)
		}
	})
}

func TestTeardownIncludesMachinesThatTheInventoryHasLost(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.automatic = true
		m.start()
		m.edit(`(?s)machine "prod-3".*`, "")
		m.switchOff(third)
		must.NoError(t, m.planTeardown().Destroy[0].Do(t.Context()))
		if recorded := must.Get(Recorded(m.dir.Path(recordsFile))); len(m.guests)+len(recorded) > 0 {
			t.Errorf("the machines %v and the records %v are left", m.guests, recorded)
		}
	})
}

func TestTeardownWithoutRecordsNamesTheMachinesByTheirAddresses(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.start()
		m.switchOff(first, second, third)
		must.NoError(t, os.Remove(m.dir.Path(recordsFile)))
		pending := m.planTeardown().Destroy[0].Do(t.Context()).(*clusterdir.Pending)
		if len(pending.Tasks) != 4 {
			t.Errorf("the tasks are %v", pending.Tasks)
		}
	})
}
