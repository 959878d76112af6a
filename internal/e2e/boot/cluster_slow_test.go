//go:build boot && slow

package boot

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/lab"
	"github.com/strongroom/strongroom/internal/lab/vm"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/must"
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

// readyCluster boots three nodes and waits until all are ready. The context limits the whole test.
func readyCluster(t *testing.T) (context.Context, *lab.Cluster) {
	t.Helper()
	// With the default of 5 for emulated nodes, one split vote would exceed newLeaderWithin.
	c := newCluster(t, lab.ClusterOptions{Nodes: 3, Seal: lab.SealTransit, PerformanceMultiplier: 3})
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	t.Cleanup(cancel)
	if err := c.Up(ctx); err != nil {
		t.Fatal(err)
	}
	requireReady(t, ctx, c, allThree...)
	return ctx, c
}

// One cluster serves all cases, since booting takes longest.
func TestClusterSurvives(t *testing.T) {
	ctx, c := readyCluster(t)
	t.Run("the leader loses power", func(t *testing.T) { loseLeader(t, ctx, c) })
	t.Run("a node is replaced", func(t *testing.T) { replaceNode(t, ctx, c) })
	t.Run("the leader loses power while a node joins", func(t *testing.T) { loseLeaderToJoin(t, ctx, c) })
}

// The power of a joining node is cut at five points of its join, each of which ends in a member or a refusal.
func TestJoinSurvivesPowerCuts(t *testing.T) {
	ctx, c := readyCluster(t)
	for _, state := range []string{"unseal", "listed", "prove", "judge", "gate"} {
		t.Run("the power is cut at "+state, func(t *testing.T) { replaceAndCut(t, ctx, c, follower(t, ctx, c), state, allThree) })
	}
}

// newLeaderWithin bounds the election of a new leader, also between emulated nodes: the timeouts are Raft's own.
const newLeaderWithin = 15 * time.Second

func loseLeader(t *testing.T, ctx context.Context, c *lab.Cluster) {
	if err := clientOf(t, c, "node-1").Sys().MountWithContext(ctx, "writes", &vault.MountInput{Type: "kv"}); err != nil {
		t.Fatal(err)
	}
	leader := leaderOf(t, ctx, c)
	before := idsOf(t, ctx, c)
	writing, stop := context.WithCancel(ctx)
	defer stop()
	written := make(chan []int)
	go func() { written <- writeUntil(writing, c) }()
	time.Sleep(5 * time.Second)
	if err := c.Kill(leader); err != nil {
		t.Fatal(err)
	}
	killed := time.Now()
	if err := wait.Until(ctx, 100*time.Millisecond, func(ctx context.Context) error {
		next, err := findLeader(ctx, c)
		if err == nil && next == leader {
			err = fmt.Errorf("%s is still reported as the leader", leader)
		}
		if err == nil {
			t.Logf("%s is the leader after %.1f s", next, time.Since(killed).Seconds())
		}
		return err
	}); err != nil {
		t.Fatalf("no new leader: %v", err)
	}
	if took := time.Since(killed); took > newLeaderWithin {
		t.Errorf("new leader after %s, want %s", took, newLeaderWithin)
	}
	time.Sleep(10 * time.Second) // and is written to
	stop()
	acknowledged := <-written
	if err := c.Start(ctx, leader); err != nil {
		t.Fatal(err)
	}
	if err := c.AwaitMembers(ctx, allThree...); err != nil {
		t.Fatal(err)
	}
	requireReady(t, ctx, c, allThree...)
	requirePeers(t, ctx, c, allThree...)
	if after := idsOf(t, ctx, c); after[leader] != before[leader] {
		t.Errorf("%s had the id %s and has %s", leader, before[leader], after[leader])
	}
	client := clientOf(t, c, leader)
	for _, i := range acknowledged {
		secret, err := client.Logical().ReadWithContext(ctx, fmt.Sprintf("writes/%d", i))
		if err != nil || secret == nil {
			t.Fatalf("write %d of %d was acknowledged and is lost: %v", i, len(acknowledged), err)
		}
	}
	t.Logf("%d writes were acknowledged, and none is lost", len(acknowledged))
	if len(acknowledged) < 10 {
		t.Errorf("only %d writes", len(acknowledged))
	}
}

// writeUntil writes one entry after the other, to any node that accepts it, and returns those that were acknowledged.
func writeUntil(ctx context.Context, c *lab.Cluster) (acknowledged []int) {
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

func replaceNode(t *testing.T, ctx context.Context, c *lab.Cluster) {
	name := follower(t, ctx, c)
	before := idsOf(t, ctx, c)
	watching, stop := context.WithCancel(ctx)
	var watch sync.WaitGroup
	watch.Add(1)
	fewest := len(allThree)
	go func() {
		defer watch.Done()
		for watching.Err() == nil {
			// Without a response nothing is known: the leader may be changing.
			if up, err := votersUp(watching, c); err == nil {
				fewest = min(fewest, up)
			}
			time.Sleep(clusterPollInterval)
		}
	}()
	err := c.Replace(ctx, name)
	if err == nil {
		err = c.AwaitMembers(ctx, allThree...)
	}
	stop()
	watch.Wait()
	if err != nil {
		t.Fatal(err)
	}
	requireReady(t, ctx, c, allThree...)
	requirePeers(t, ctx, c, allThree...)
	if after := idsOf(t, ctx, c); after[name] == before[name] {
		t.Errorf("%s still has the id %s", name, before[name])
	}
	if fewest < 2 {
		t.Errorf("only %d voters were up at some moment", fewest)
	}
}

// votersUp counts the voters that respond and are unsealed. Autopilot does not serve: for some seconds after an election it reports no other member as healthy.
func votersUp(ctx context.Context, c *lab.Cluster) (int, error) {
	peers, err := c.Peers(ctx)
	if err != nil {
		return 0, err
	}
	up := 0
	for _, m := range c.Members() {
		peer, _ := m.PeerOf(peers)
		client, err := c.Client(m.Name())
		if !peer.Voter || err != nil {
			continue
		}
		if said, err := client.Sys().HealthWithContext(ctx); err == nil && said.Initialized && !said.Sealed {
			up++
		}
	}
	return up, ctx.Err() // a query that ctx cut short does not mean that the node is down
}

// loseLeaderToJoin kills the leader when a new node has checked it and is about to join. That leaves one voter of two, so no node can join until the leader is back.
func loseLeaderToJoin(t *testing.T, ctx context.Context, c *lab.Cluster) {
	leader := leaderOf(t, ctx, c)
	r := replaceUntil(t, ctx, c, follower(t, ctx, c), "judge")
	if err := c.Kill(leader); err != nil {
		t.Fatal(err)
	}
	if err := <-r.booted; err != nil {
		t.Fatal(err)
	}
	if err := c.Start(ctx, leader); err != nil {
		t.Fatal(err)
	}
	r.requireMember(t, ctx, c, allThree)
}

// findLeader queries every node for whether it is the leader. What a follower reports may be as old as the last heartbeat.
func findLeader(ctx context.Context, c *lab.Cluster) (string, error) {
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

func leaderOf(t *testing.T, ctx context.Context, c *lab.Cluster) string {
	t.Helper()
	name, err := findLeader(ctx, c)
	if err != nil {
		t.Fatal(err)
	}
	return name
}

// follower is the last node that is not the leader.
func follower(t *testing.T, ctx context.Context, c *lab.Cluster) string {
	t.Helper()
	if leaderOf(t, ctx, c) != "node-3" {
		return "node-3"
	}
	return "node-2"
}

func idsOf(t *testing.T, ctx context.Context, c *lab.Cluster) map[string]string {
	t.Helper()
	peers, err := c.Peers(ctx)
	if err != nil {
		t.Fatal(err)
	}
	ids := map[string]string{}
	for _, m := range c.Members() {
		if p, ok := m.PeerOf(peers); ok {
			ids[m.Name()] = p.NodeID
		}
	}
	return ids
}

// TestClusterRefuses boots nodes that cannot join, each for another reason: they report the reason and do not join.
func TestClusterRefuses(t *testing.T) {
	other, err := lab.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	// A part of each node's reason.
	want := map[string]string{
		"node-2": "has a certificate that is not valid for vault.example.net", // its server_name
		"node-3": "has a certificate of an unknown CA",                        // it trusts another one
		"node-4": "has a clock that is",                                       // its NTP server is an hour ahead
		"node-5": "does not respond at 10.0.2.120",                            // the address is unused
	}
	c := newCluster(t, lab.ClusterOptions{Nodes: 5, Seal: lab.SealTransit, Prepare: func(name string, given []vm.Credential) ([]vm.Credential, error) {
		change := func(old, new string) {
			for i, credential := range given {
				if credential.Name == node.CredentialConfig {
					given[i].Value = reference.NewSecret([]byte(strings.ReplaceAll(string(credential.Value.Reveal()), old, new)))
				}
			}
		}
		switch name {
		case "node-2":
			change("    address = \"https://node-1.lab:8200\"\n", "    address = \"https://node-1.lab:8200\"\n    server_name = \"vault.example.net\"\n")
		case "node-3":
			change("    address = \"https://node-1.lab:8200\"\n", "    address = \"https://node-1.lab:8200\"\n    ca = \"credential:strongroom.leader.ca\"\n")
			given = append(given, vm.Credential{Name: "strongroom.leader.ca", Value: reference.NewSecret(other.CA())})
		case "node-5":
			change(".lab:8200\"\n  }", ".nowhere.lab:8200\"\n  }")
			change("https://node-1.nowhere.lab", "https://10.0.2.120")
		}
		return given, nil
	}})
	skewed, err := c.Network().Lease("node-4", 0)
	if err != nil {
		t.Fatal(err)
	}
	c.Network().SetClock(skewed, time.Hour)
	ctx, cancel := context.WithTimeout(t.Context(), 25*time.Minute)
	defer cancel()
	up := make(chan error, 1)
	upping, stop := context.WithCancel(ctx)
	go func() { up <- c.Up(upping) }()
	defer func() {
		stop()
		<-up
	}()
	// They boot in any order.
	says := map[string]string{}
	for len(want) > 0 && ctx.Err() == nil {
		for name, reason := range want {
			said := sayOf(ctx, c, name)
			if said != says[name] {
				says[name] = said
				t.Logf("%s: %s", name, said)
			}
			if strings.Contains(said, reason) && (strings.HasPrefix(said, "refused: ") || strings.HasPrefix(said, "failed: ")) {
				delete(want, name)
			}
		}
		time.Sleep(clusterPollInterval)
	}
	for name, reason := range want {
		t.Errorf("%s: join state %q, want a refusal with %q", name, says[name], reason)
	}
	requirePeers(t, ctx, c, "node-1")
}
