// Package platformtest is the suite that every platform must pass together with the planner. It connects to no node.
package platformtest

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/reconcile"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Fixture is a directory whose three or more machines serve as it describes them.
type Fixture struct {
	Run  *clusterdir.Run
	View clusterdir.View
	// Open reads the directory again.
	Open func() clusterdir.Provider
	// Shrink makes the directory ask for two machines less.
	Shrink func()
	// PrepareSteps provides what a step needs before it asks for the release of a machine. It may be nil.
	PrepareSteps func()
}

// Run runs each test with a new fixture, on a simulated clock.
func Run(t *testing.T, newFixture func(*testing.T) Fixture) {
	for name, test := range map[string]func(*scenario){
		"nothing is due": nothingIsDue,
		"an unreachable member keeps its machine":                  unreachableMemberStays,
		"an unknown name is refused":                               unknownNameIsRefused,
		"a replacement destroys only its machine":                  replacementDestroysOne,
		"unfetched shares keep a machine":                          sharesKeepAMachine,
		"shares on the second surplus machine keep the first":      sharesKeepBoth,
		"a dead member keeps both surplus machines":                deadMemberKeepsBoth,
		"a restore destroys only named machines":                   restoreNeedsAllNames,
		"a cluster that has come back keeps its machines":          returnedClusterStays,
		"a member at another host is found by its id":              memberIsFoundByID,
		"the platform's step obeys a refusal":                      stepObeysRefusal,
		"a teardown destroys all machines, and only the cluster's": teardownDestroysOwnMachines,
		"up starts no cluster in the place of a destroyed one":     destroyedClusterStaysAway,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(newScenario(t, newFixture(t))) })
		})
	}
}

func nothingIsDue(s *scenario) {
	plan := s.plan()
	if len(Actions(plan)) > 0 || plan.Blocked != nil {
		s.t.Errorf("the plan is %+v", plan)
	}
}

func unreachableMemberStays(s *scenario) {
	s.disconnect(1)
	for _, a := range Actions(s.plan()) {
		if a.Destroys != nil || a.NeedsImage {
			s.t.Errorf("the plan contains: %s", a.Title)
		}
	}
}

func unknownNameIsRefused(s *scenario) {
	s.Run.Options.Replace = []string{"misspelt"}
	plan, err := s.tryPlan()
	s.requireError(errors.Join(err, plan.Blocked), "misspelt")
	s.requireDestroyed(plan)
}

func replacementDestroysOne(s *scenario) {
	s.Run.Options.Replace = s.names[1:2]
	plan := s.plan()
	s.requireDestroyed(plan, s.names[1])
	must.NoError(s.t, plan.Replace[0].Destroys.Release(s.t.Context()))
	if len(s.raft.Servers) != len(s.names)-1 || s.raft.Server(s.View.Nodes[1].Host()) != nil {
		s.t.Errorf("the members are %v", s.raft.Servers)
	}
}

func sharesKeepAMachine(s *scenario) {
	s.Run.Options.Replace = s.names[1:2]
	plan := s.plan()
	s.leaveShareAt(s.View.Nodes[1].Host())
	s.requireRefusal(plan, "bob")
}

func sharesKeepBoth(s *scenario) {
	s.Shrink()
	plan := s.plan()
	s.leaveShareAt(destructive(plan)[1].Destroys.Address)
	s.requireRefusal(plan, "bob")
}

func deadMemberKeepsBoth(s *scenario) {
	s.Shrink()
	plan := s.plan()
	staying := s.View.Select(func(n clusterdir.Node) bool {
		return !slices.ContainsFunc(destructive(plan), func(a reconcile.Action) bool { return a.Destroys.Address == n.Host() })
	})
	s.raft.Active = destructive(plan)[0].Destroys.Address
	s.raft.Server(staying[0].Host()).Dies = time.Now().Add(-30 * time.Second)
	s.requireRefusal(plan, "their machines are untouched")
}

func restoreNeedsAllNames(s *scenario) {
	s.loseCluster()
	last := len(s.names) - 1
	s.Run.Options.Replace = s.names[:last]
	s.requireError(s.plan().Blocked, "add --replace-machine "+s.names[last])
	s.requireDestroyed(s.plan())
	s.Run.Options.Replace = s.names
	s.requireDestroyed(s.plan(), s.names...)
}

func returnedClusterStays(s *scenario) {
	s.requireRefusal(s.planOutdatedRestore(), "has begun to serve")
}

func stepObeysRefusal(s *scenario) {
	if s.PrepareSteps != nil {
		s.PrepareSteps()
	}
	step := destructive(s.planOutdatedRestore())[0]
	s.requireError(step.Do(s.t.Context()), "has begun to serve")
}

func memberIsFoundByID(s *scenario) {
	s.Run.Options.Replace = s.names[1:2]
	plan := s.plan()
	const id = "after-a-reset"
	s.raft.Servers[1].ID = id
	s.View.Nodes[1].Status.NodeID = id
	must.NoError(s.t, plan.Replace[0].Destroys.Release(s.t.Context()))
	if s.raft.Server(id) != nil {
		s.t.Error("the machine of a member was released")
	}
}
