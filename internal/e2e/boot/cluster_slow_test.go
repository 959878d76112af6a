//go:build boot && slow

package boot

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

var allThree = []string{"node-1", "node-2", "node-3"}

// TestClusterOfThree forms a cluster beside a fourth node that fails a must control. One of the three is then replaced, and loses
// its power while it joins. Last, the cluster loses its quorum and is recovered.
func TestClusterOfThree(t *testing.T) {
	unfit := map[string]string{"node-4": variant(t, "unfit", sysctlFault("fs.protected_fifos", "0"))}
	ctx, c := proveCluster(t, allThree, unfit)

	t.Run("a node that fails is no member, and says why", func(t *testing.T) {
		outsider := c.Node("node-4")
		document, _, err := outsider.Report(ctx)
		must.NoError(t, err)
		requireOnlyFailure(t, document, "links-protected")
		requireClosedGateInMetrics(t, outsider)
		requireVaultDown(t, outsider)
		requirePeers(t, ctx, c, allThree...)
	})
	t.Run("a node whose gate is closed shows its logs", func(t *testing.T) {
		requireDiagnosis(t, ctx, adminOf(t, c).nodes[3], "links-protected")
		requireUndisturbed(t, c.Node("node-4"), "vault")
	})
	must.NoError(t, c.Kill("node-4")) // The others need its share of the processors.
	t.Run("a node is replaced, and its power is cut while it joins", func(t *testing.T) {
		// Forming the cluster may have used most of the first limit, and two more boots follow.
		ctx, cancel := context.WithTimeout(t.Context(), clusterTimeout)
		defer cancel()
		replaceAndCut(t, ctx, c, "node-3", "join", allThree)
	})
	t.Run("a lost quorum is recovered, and a member is reset", func(t *testing.T) { loseQuorumAndRecover(t, t.Context(), c) })
}

// writeUntil writes one entry after the other, to any node that accepts it, and returns those that were acknowledged.
func writeUntil(ctx context.Context, c *vmcluster.Cluster) (acknowledged []int) {
	for i := 0; ctx.Err() == nil; i++ {
		if c.AnyNode(ctx, func(ctx context.Context, client *vault.Client) error {
			_, err := client.Logical().WriteWithContext(ctx, fmt.Sprintf("writes/%d", i), map[string]any{"value": i})
			return err
		}) == nil {
			acknowledged = append(acknowledged, i)
		}
	}
	return acknowledged
}

// findLeader queries every node for whether it is the leader. What a follower reports may be as old as the last heartbeat.
func findLeader(ctx context.Context, c *vmcluster.Cluster) (string, error) {
	for _, m := range c.Members() {
		client, err := c.Client(m.Name())
		if err != nil {
			continue
		}
		asking, cancel := context.WithTimeout(ctx, 2*time.Second)
		leader, err := client.Sys().LeaderWithContext(asking)
		cancel()
		if err == nil && leader.IsSelf {
			return m.Name(), nil
		}
	}
	return "", errors.New("nobody leads")
}

func leaderOf(t *testing.T, ctx context.Context, c *vmcluster.Cluster) string {
	t.Helper()
	name, err := findLeader(ctx, c)
	if err != nil {
		t.Fatal(err)
	}
	return name
}
