package platformtest

import (
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/reconcile"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (s *scenario) planTeardown() (platform.Teardown, error) {
	s.Run.Provider = s.Open()
	return reconcile.PlanTeardown(s.t.Context(), s.Run, s.View, s)
}

// teardownDestroysOwnMachines is one test, because a cloud's preparation takes seconds.
func teardownDestroysOwnMachines(s *scenario) {
	if s.PrepareSteps != nil {
		s.PrepareSteps()
	}
	s.Run.Options.Destroy = true
	healthy := s.View
	s.disconnect(1)
	teardown := must.Get(s.planTeardown())
	var titles string
	for _, step := range teardown.Destroy {
		titles += step.Title
	}
	isUnnamed := func(name string) bool { return !strings.Contains(titles, name) }
	if !slices.Equal(platform.Names(teardown.Machines), s.names) || slices.ContainsFunc(s.names, isUnnamed) {
		s.t.Fatalf("the teardown destroys %v with the steps %s", platform.Names(teardown.Machines), titles)
	}

	s.View.Nodes[1].Err = &operator.Error{Message: "unknown client"}
	s.requireError(teardown.Destroy[0].Do(s.t.Context()), "does not show that it belongs to this cluster")

	stranger := clusterdir.Node{Node: &nodeclient.Node{Address: "192.0.2.99:9811"}, Status: &operator.NodeStatus{}}
	s.View.Nodes = append(slices.Clone(healthy.Nodes), stranger)
	s.requireError(teardown.Destroy[0].Do(s.t.Context()), "192.0.2.99 runs on a machine that this copy")

	s.View = healthy
	s.View.Nodes[0].Status.Cluster = "another"
	s.requireError(teardown.Destroy[0].Do(s.t.Context()), `belongs to the cluster "another"`)
	_, err := s.planTeardown()
	s.requireError(err, `belongs to the cluster "another"`)
	if must.Get(s.Run.Dir.Record()).Teardown.HasBegun() {
		s.t.Error("a teardown that was refused is recorded")
	}
}

func destroyedClusterStaysAway(s *scenario) {
	must.NoError(s.t, s.Run.Dir.UpdateRecord(func(r *clusterdir.Record) {
		r.Teardown = clusterdir.Teardown{Time: time.Now(), Finished: true}
	}))
	nothingIsDue(s) // Another copy of the directory has restored it.
	for i := range s.names {
		s.disconnect(i)
	}
	plan := s.plan()
	s.requireError(plan.Blocked, "was destroyed")
	if len(Actions(plan)) > 0 {
		s.t.Errorf("the plan is %+v", plan)
	}
}
