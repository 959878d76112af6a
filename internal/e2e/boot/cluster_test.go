//go:build boot

package boot

import (
	"bytes"
	"context"
	"os"
	"runtime"
	"slices"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/platform/lab"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
	"github.com/strongroom/strongroom/internal/testkit/vmlimit"
)

const clusterTimeout = 35 * time.Minute // Four emulated nodes on two slow cores have needed 24 minutes to form a cluster.

// newCluster prepares a cluster that ends with the test. It takes the place of every machine that the tests may run at once.
func newCluster(t testing.TB, o vmcluster.ClusterOptions) *vmcluster.Cluster {
	t.Helper()
	slot(t, vmlimit.Count()) // first of all: a machine of another package that came before would keep it waiting
	if o.Image == "" {
		o.Image, _ = finished(t)
	}
	o.Dir = t.TempDir()
	o.Log = testLog()
	if o.Seal == vmcluster.SealTransit {
		var err error
		if o.VaultBinary, err = serverBinary(vaultProduct(t), runtime.GOARCH); err != nil {
			t.Fatal(err)
		}
	}
	c, err := vmcluster.NewCluster(context.Background(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			logCluster(t, c)
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return c
}

// logCluster shows what a failed test has left.
func logCluster(t testing.TB, c *vmcluster.Cluster) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var table bytes.Buffer
	lab.WriteStatus(&table, c.Status(ctx))
	t.Logf("the lab:\n%s", table.String())
	for _, m := range c.Members() {
		if n := m.Running(); n != nil && !n.IsCut() {
			_, body, err := n.Get(context.Background(), c.Services().Telemetry, "/healthz")
			t.Logf("%s: /healthz: %s %v", m.Name(), bytes.TrimSpace(body), err)
		}
		text, _ := os.ReadFile(m.ConsoleLog())
		t.Logf("console of %s:\n%s", m.Name(), text[max(0, len(text)-16<<10):])
	}
}

func bringUp(t *testing.T, c *vmcluster.Cluster) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), clusterTimeout)
	t.Cleanup(cancel)
	started := time.Now()
	if err := c.Up(ctx); err != nil {
		t.Fatal(err)
	}
	t.Logf("up after %.0f s", time.Since(started).Seconds())
	return ctx
}

func clientOf(t *testing.T, c *vmcluster.Cluster, name string) *vault.Client {
	t.Helper()
	client, err := c.Client(name)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// requireReady waits until these nodes say of themselves that they are members.
func requireReady(t *testing.T, ctx context.Context, c *vmcluster.Cluster, names ...string) lab.Status {
	t.Helper()
	var status lab.Status
	for deadline := time.Now().Add(5 * time.Minute); time.Now().Before(deadline) && ctx.Err() == nil; time.Sleep(clusterPollInterval) {
		status = c.Status(ctx)
		ready := true
		for _, n := range status.Nodes {
			member := n.Role == "leader" || n.Role == "follower"
			ready = ready && (!slices.Contains(names, n.Name) || n.Join == "ready" && n.State == lab.StateRunning && member)
		}
		if ready {
			return status
		}
	}
	for _, n := range status.Nodes {
		t.Errorf("%+v", n)
	}
	t.FailNow()
	return status
}

// requirePeers wants these nodes in the Raft configuration, each once, as voters, and nobody else.
func requirePeers(t *testing.T, ctx context.Context, c *vmcluster.Cluster, names ...string) {
	t.Helper()
	peers, err := c.Peers(ctx)
	if err != nil {
		t.Fatal(err)
	}
	ids := map[string]bool{}
	for _, p := range peers {
		ids[p.NodeID] = true
	}
	if len(peers) != len(names) || len(ids) != len(names) {
		t.Errorf("peers %+v, want %v", peers, names)
	}
	for _, name := range names {
		m, err := c.Member(name)
		if err != nil {
			t.Fatal(err)
		}
		if p, ok := m.PeerOf(peers); !ok || !p.Voter {
			t.Errorf("%s is %+v in the configuration", name, p)
		}
	}
}
