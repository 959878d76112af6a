//go:build boot && slow

package boot

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

func adminOf(t *testing.T, c *vmcluster.Cluster) admin {
	t.Helper()
	return adminWith(t, c.Access())
}

func requireChanged(t *testing.T, changes ...nodeops.Change) {
	t.Helper()
	for _, c := range changes {
		if c.Err != nil {
			t.Fatalf("%s: %v", c.Node.Address, c.Err)
		}
		t.Logf("%s: %+v", c.Node.Address, c.Result)
	}
}

// recover plans and executes a recovery, as soon as none of the nodes sees an active node that is gone.
func (a admin) recover(t *testing.T, ctx context.Context, nodes []*nodeclient.Node, wish nodeops.Request) {
	t.Helper()
	var plan nodeops.Plan
	eventually.Succeeds(t, "a recovery can be planned", 2*time.Minute, func() (err error) {
		plan, err = nodeops.NewPlan(nodeops.SurveyAll(ctx, nodes, messages.SurveyParameters{Raft: true}), wish)
		return err
	})
	t.Log(plan.Steps())
	requireChanged(t, a.Recover(ctx, plan)...)
}

// loseQuorumAndRecover kills two of three members and recovers the third. One of the two then returns, is kept down,
// and joins again after a reset.
func loseQuorumAndRecover(t *testing.T, ctx context.Context, c *vmcluster.Cluster) {
	a := adminOf(t, c)
	for _, name := range []string{"node-1", "node-3"} {
		requireUndisturbed(t, c.Node(name), "vault")
		if err := c.Kill(name); err != nil {
			t.Fatal(err)
		}
	}
	a.recover(t, ctx, a.nodes[1:2], nodeops.Request{Action: messages.SetPeers})
	if secret, err := clientOf(t, c, "node-2").Logical().ReadWithContext(ctx, "proof/entry"); err != nil || secret == nil {
		t.Fatalf("after the recovery: read %+v, %v", secret, err)
	}
	requirePeers(t, ctx, c, "node-2")

	if err := c.SwitchOn(ctx, "node-1"); err != nil {
		t.Fatal(err)
	}
	var returned nodeops.Member
	eventually.Succeeds(t, "the returning member is held", 8*time.Minute, func() error {
		time.Sleep(a.Pace)
		if returned = nodeops.SurveyAll(ctx, a.nodes[:1], messages.SurveyParameters{})[0]; returned.Result.Held {
			return nil
		}
		return errors.Join(returned.Err, errors.New("it is not"))
	})
	reset := a.Reset(ctx, returned, messages.ResetParameters{})
	if requireChanged(t, reset); reset.Result.NodeID == returned.Result.NodeID {
		t.Error("the node has kept its id")
	}
	if err := c.AwaitMembers(ctx, "node-1", "node-2"); err != nil {
		t.Fatal(err)
	}
	requirePeers(t, ctx, c, "node-1", "node-2")
	requireUndisturbed(t, c.Node("node-1"), "vault")
	requireUndisturbed(t, c.Node("node-2"), "vault")
}
