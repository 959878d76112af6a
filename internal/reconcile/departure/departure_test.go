package departure

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The tests of package rack run the steps against simulated hardware.

// nameless is a cluster that also answers the request for its name.
type nameless struct{ *quorumtest.Cluster }

func (c nameless) Read(ctx context.Context, path string, out any) error {
	if path == "sys/seal-status" {
		return nil
	}
	return c.Cluster.Read(ctx, path, out)
}

func guardOf(c *quorumtest.Cluster) Guard {
	return Guard{Connect: func() (quorum.API, error) { return nameless{c}, nil }, Audit: &removal.Audit{},
		Removal: removal.Removal{By: "the test", Pace: time.Second, Timeout: time.Minute}}
}

func machine(host, recordedID string) platform.Observed {
	return platform.Observed{Machine: platform.Machine{Name: host, Address: host, Hosts: []string{host},
		HasNodeID: func(id string) bool { return id == recordedID }}}
}

// silent returns the evidence about a machine that is on, and whose node does not answer.
func silent(m platform.Observed, others ...platform.Observed) platform.Evidence {
	return platform.Evidence{Observed: m, Others: others, Say: func(string) {}, CheckCut: func() error { return nil },
		SetMembers: func(context.Context, []operator.Member) {},
		Ask:        func(context.Context) (clusterdir.Node, error) { return clusterdir.Node{}, nil }}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), text) {
		t.Errorf("the error is %v, and should contain %q", err, text)
	}
}

func TestANonVoterThatMayBePromotedCountsAsAVoterWhileItIsStopped(t *testing.T) {
	member := func(id string, voter, healthy bool) (m quorum.Member) {
		m.ID, m.Voter, m.Healthy = id, voter, healthy
		return m
	}
	for healthy, want := range map[bool]bool{true: false, false: true} {
		state := quorum.State{Members: []quorum.Member{member("a", true, true), member("b", false, healthy)}}
		if got := survivesStop(state, "b"); got != want {
			t.Errorf("the non-voter is healthy: %t; the only voter survives its stop: %t", healthy, got)
		}
	}
}

func TestOutdatedRecordDoesNotMakeAHealthyMemberLookDead(t *testing.T) {
	c := quorumtest.New("a", "b", "c", "before-a-reset")
	c.Server("before-a-reset").Dies = time.Now().Add(-30 * time.Second)
	_, err := guardOf(c).Plan(t.Context(), silent(machine("c", "before-a-reset"), machine("a", "a"), machine("b", "b")), false)
	wantError(t, err, "cannot tell whether it is before-a-reset or c")
}

func TestMemberAtTheMachinesAddressIsNotItsOwnIfAnotherMachineHasItsID(t *testing.T) {
	e := silent(machine("c", ""), machine("b", "c"))
	if e.Runs(operator.Member{NodeID: "c", Host: "c"}, true) || !e.Runs(operator.Member{NodeID: "new", Host: "C"}, false) {
		t.Error("the wrong member is taken for the machine's")
	}
}

func TestMemberOfAClusterOfTwoLeavesBeforeItIsStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := quorumtest.New("a", "b")
		e := silent(machine("b", "b"), machine("a", "a"))
		d := must.Get(guardOf(c).Plan(t.Context(), e, false))
		if !d.LeavesFirst() || !strings.Contains(fmt.Sprint(d.Describe()), removal.OneCopyWarning) {
			t.Errorf("the plan is %q", d.Describe())
		}
		cuts := 0
		cut := func(_, _ context.Context) error { cuts++; return nil }
		wantError(t, d.Stop(t.Context(), cut), "no quorum while b is stopped")
		must.Get(d.Remove(t.Context(), func() error { return nil }))
		must.NoError(t, d.Stop(t.Context(), cut))
		if cuts != 1 || c.Server("b") != nil {
			t.Errorf("after %d cuts the members are %v", cuts, c.Servers)
		}
	})
}

func TestReplanRefusesARemovalBeforeTheDiskCheckThatWasNotAnnounced(t *testing.T) {
	c := quorumtest.New("a", "b", "c")
	g := guardOf(c)
	g.Removal.Keep = 1
	e := silent(machine("b", "b"), machine("a", "a"), machine("c", "c"))
	d := must.Get(g.Plan(t.Context(), e, false))
	c.Servers = c.Servers[:2]
	_, err := d.Replan(t.Context(), e)
	wantError(t, err, "has changed since you agreed")

	g.Check = func(context.Context) error { return errors.New("the keys are torn") }
	_, err = g.Plan(t.Context(), e, false)
	wantError(t, err, "torn")
}

func TestOnlyARecordedRemovalOrAFailedFirstStartNeedsNoLogin(t *testing.T) {
	g := Guard{Connect: func() (quorum.API, error) { return nil, errors.New("no login") }}
	empty := silent(machine("b", ""))
	empty.Node.Status = &operator.NodeStatus{Server: operator.ServerStatus{State: operator.ServerUninitialized}}
	must.Get(g.Plan(t.Context(), empty, false))

	g.HasStarted = true
	_, err := g.Plan(t.Context(), empty, false)
	wantError(t, err, "no login")

	interrupted := silent(machine("b", "b"))
	interrupted.HasLeft = true
	must.Get(g.Plan(t.Context(), interrupted, false))
	interrupted.Members = []operator.Member{{NodeID: "b"}}
	_, err = g.Plan(t.Context(), interrupted, false)
	wantError(t, err, "no login")
}

func TestRemediesForADirectoryNameOnlyWhatUpUses(t *testing.T) {
	g := Guard{Dir: "prod"}
	for _, hint := range []string{g.connectionHint(), g.wrongClusterHint()} {
		if strings.Contains(hint, "VAULT_") || strings.Contains(hint, "imagebuild rack") {
			t.Errorf("the hint is for the rack commands: %s", hint)
		}
	}
}
