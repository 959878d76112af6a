//go:build slow

package autoscaling_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/awsaccount"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

// TestOwnGroupKeepsItsClusterWhole lets a group do what such groups do, to one cluster under a writer.
func TestOwnGroupKeepsItsClusterWhole(t *testing.T) {
	s := newSite(t)
	if s == nil {
		return
	}
	g := startOwnGroup(s)
	g.stopAllMachines()
	g.stopAllMachinesOfAGroupThatReplacesThem()
	g.refreshWithABadImage()
	g.refreshWithAGoodImage()
	g.useAWarmPool()
	g.terminateTwoMachinesWithoutSuccessors()
	g.writer.Finish(t)
}

func (g *ownGroup) switchMachines(verb, state string, ids []string) {
	g.t.Helper()
	g.aws("ec2 " + verb + "-instances --instance-ids " + strings.Join(ids, " "))
	g.awaitEC2(state, ids...)
}

func (g *ownGroup) stopAllMachines() {
	g.t.Log("A stop of all machines")
	ids := g.inState("InService")
	g.switchMachines("stop", awsaccount.Stopped, ids)
	g.Groups.Advance(24 * time.Hour)
	g.switchMachines("start", awsaccount.Running, ids)
	if after := g.awaitWhole(3); !slices.Equal(after, ids) {
		g.t.Fatalf("the cluster consists of %v, want the stopped instances %v", after, ids)
	}
	g.writer.requireRecovery("the stop")
}

// stopAllMachinesOfAGroupThatReplacesThem shows that machines which cannot retire are kept, and that their replacements
// found no new cluster, although node.hcl still has its bootstrap block.
func (g *ownGroup) stopAllMachinesOfAGroupThatReplacesThem() {
	g.t.Log("A stop of all machines in a group that replaces unhealthy ones")
	g.groupCommand("resume-processes --scaling-processes HealthCheck ReplaceUnhealthy")
	old := g.inState("InService")
	g.switchMachines("stop", awsaccount.Stopped, old)
	for _, id := range g.await(3, "Terminating:Wait") {
		g.Groups.Expire(id)
	}
	g.await(3, "Terminating:Retained")
	for _, id := range g.await(3, "Pending:Wait") {
		g.awaitJournal(id, "hostcheck-bootstrap", "does not initialise another")
	}

	g.switchMachines("start", awsaccount.Running, old)
	g.awaitWhole(3)
	g.writer.requireRecovery("the stop")

	for _, id := range old {
		g.terminate(id)
	}
	g.requireReleased(old...)
	g.writer.requireNoFailure("the termination of the kept machines")
}

func (g *ownGroup) refreshWithABadImage() {
	g.t.Log("A refresh with an image that fails its gate")
	before := g.inState("InService")
	g.apply("1.0.1", true)

	bad := g.await(1, "Pending:Wait")[0]
	g.awaitJournal(bad, "hostcheck-gate", "verdict FAIL")
	g.Groups.Expire(bad)
	g.requireReleased(bad)

	// The group tries again until the refresh fails.
	next := g.await(1, "Pending:Wait")[0]
	g.Groups.Advance(time.Hour)
	g.requireReleased(next)
	if status := g.refreshStatus(); status != "Failed" {
		g.t.Fatalf("the refresh is %s, want Failed", status)
	}
	if after := g.awaitWhole(3); !slices.Equal(after, before) {
		g.t.Fatalf("the cluster consists of %v, want the old instances %v", after, before)
	}
	g.writer.requireNoFailure("the failed refresh")
}

func (g *ownGroup) refreshWithAGoodImage() {
	g.t.Log("A refresh with a good image, which also removes the bootstrap block")
	old := g.inState("InService")
	withoutBootstrap, _, _ := strings.Cut(string(g.read("node.hcl")), "bootstrap {")
	g.write("node.hcl", withoutBootstrap)
	g.apply("1.0.2", false)

	eventually.Every(2*time.Second, 3*patience, func() bool {
		g.requireVotersInService()
		return g.refreshStatus() != "InProgress"
	})
	if status := g.refreshStatus(); status != "Successful" {
		g.t.Fatalf("the refresh is %s, want Successful", status)
	}
	g.requireReleased(old...)
	g.awaitWhole(3)
	g.writer.requireNoFailure("the refresh")
}

// requireVotersInService requires that the group counts only voters as ready, and that at least three remain.
func (g *ownGroup) requireVotersInService() {
	g.t.Helper()
	before := g.inState("InService")
	peers := g.peers()
	for _, id := range g.inState("InService") {
		if slices.Contains(before, id) && !peers[id] {
			g.t.Fatalf("%s is in service, but the members are %v", id, peers)
		}
	}
	if len(before) < 3 {
		g.t.Fatalf("only %v are in service", before)
	}
}

func (g *ownGroup) useAWarmPool() {
	g.t.Log("A warm pool")
	g.groupCommand("put-warm-pool --max-group-prepared-capacity 4")
	pooled := g.await(1, "Warmed:Stopped")[0]
	if _, joined := g.peers()[pooled]; joined {
		g.t.Fatalf("%s has joined on its way into the warm pool", pooled)
	}

	g.groupCommand("set-desired-capacity --desired-capacity 4")
	if ids := g.awaitWhole(4); !slices.Contains(ids, pooled) {
		g.t.Fatalf("the cluster consists of %v, and lacks %s from the warm pool", ids, pooled)
	}

	g.groupCommand("delete-warm-pool")
	g.groupCommand("set-desired-capacity --desired-capacity 3")
	g.requireReleased(g.await(1, "Terminating")...)
	g.awaitWhole(3)
	g.writer.requireNoFailure("the use of the warm pool")
}

// terminateTwoMachinesWithoutSuccessors shows that a node leaves only when the quorum allows it, and that its machine is
// kept if the hook ends before that.
func (g *ownGroup) terminateTwoMachinesWithoutSuccessors() {
	g.t.Log("Two terminations while the group cannot launch")
	g.groupCommand("suspend-processes --scaling-processes Launch")
	ids := g.inState("InService")
	g.terminate(ids[0])
	g.requireReleased(ids[0])

	held := ids[1]
	g.terminate(held)
	g.await(1, "Terminating:Wait")
	eventually.True(g.t, held+" extends its hook", patience, func() bool {
		return slices.ContainsFunc(g.Calls(), func(c awsaccount.Call) bool {
			isHeartbeat := c.Caller == held && c.Action == "autoscaling:RecordLifecycleActionHeartbeat"
			return isHeartbeat && c.At.After(g.event(held, "Terminating:Wait").At)
		})
	})
	g.Groups.Expire(held)
	g.await(1, "Terminating:Retained")
	if peers := g.peers(); !peers[held] || len(peers) != 2 {
		g.t.Fatalf("the members are %v, want %s and %s", peers, held, ids[2])
	}

	g.groupCommand("resume-processes --scaling-processes Launch")
	g.awaitWhole(3)
	g.terminate(held)
	g.requireReleased(held)
	g.writer.requireNoFailure("the two terminations")
}

func (g *ownGroup) terminate(id string) {
	g.t.Helper()
	g.aws("autoscaling terminate-instance-in-auto-scaling-group --no-should-decrement-desired-capacity --instance-id " + id)
}
