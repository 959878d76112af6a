//go:build boot && slow

package boot

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

// TestRetireAtShutdown has node.hcl with retire "shutdown". When the active node is powered off during writes, it steps down, removes its peer and marks its data as
// retired; booted again, it does not join. The next node that is powered off stays a member, and reports why.
//
// The third node boots over the network, and joins those that have booted from their disks.
func TestRetireAtShutdown(t *testing.T) {
	dir, bundle := bundleOf(t)
	c := newCluster(t, vmcluster.ClusterOptions{
		Nodes: 3, Seal: vmcluster.SealTransit, PerformanceMultiplier: 3, Blocks: []string{"retire \"shutdown\" {}\n"}, MemoryMiB: 2048,
		Netboot: map[string]network.Boot{"node-3": {UEFI: "snponly.efi", Script: "http://host.lab/" + netboot.ScriptName}},
	})
	serveBundle(t, c.Network(), dir, bundle, debianIPXE(t), nil)
	ctx := bringUp(t, c)
	requireReady(t, ctx, c, allThree...)
	if err := clientOf(t, c, "node-1").Sys().MountWithContext(ctx, "writes", &vault.MountInput{Type: "kv"}); err != nil {
		t.Fatal(err)
	}
	writing, stop := context.WithCancel(ctx)
	defer stop()
	written := make(chan []int)
	go func() { written <- writeUntil(writing, c) }()

	active := leaderOf(t, ctx, c)
	switchOff(t, ctx, c, active, "stepped down; the active node is", "removed the peer", "marked the data partition as retired")
	var rest []string
	for _, name := range allThree {
		if name != active {
			rest = append(rest, name)
		}
	}
	requirePeers(t, ctx, c, rest...)
	if err := c.Start(ctx, active); err != nil {
		t.Fatal(err)
	}
	said := ""
	for ctx.Err() == nil && !strings.Contains(said, "refused: ") {
		time.Sleep(clusterPollInterval)
		said = sayOf(ctx, c, active)
	}
	// The reason changes when the agent has stopped the server.
	if !strings.Contains(said, "was retired at") && !strings.Contains(said, "was removed from its cluster") {
		t.Errorf("%s: %q", active, said)
	}
	requirePeers(t, ctx, c, rest...)
	stop()
	client := clientOf(t, c, leaderOf(t, ctx, c))
	acknowledged := <-written
	for _, i := range acknowledged {
		if secret, err := client.Logical().ReadWithContext(ctx, fmt.Sprintf("writes/%d", i)); err != nil || secret == nil {
			t.Fatalf("write %d of %d was acknowledged and is lost: %v", i, len(acknowledged), err)
		}
	}
	t.Logf("%d writes were acknowledged, and none is lost", len(acknowledged))

	switchOff(t, ctx, c, rest[0], "this node stays a member: the cluster cannot lose ", "its failure tolerance is 0")
}

// switchOff powers a node off, and requires messages of hostcheck leave on its console.
func switchOff(t *testing.T, ctx context.Context, c *vmcluster.Cluster, name string, want ...string) {
	t.Helper()
	m, err := c.Member(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.PowerOff(ctx, name); err != nil {
		t.Fatal(err)
	}
	console, err := os.ReadFile(m.ConsoleLog())
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range want {
		if !strings.Contains(string(console), part) {
			t.Errorf("the console of %s does not show %q", name, part)
		}
	}
	if !t.Failed() {
		return
	}
	// The next boot overwrites the console's log.
	for line := range strings.Lines(string(console)) {
		if strings.Contains(line, "hostcheck[") {
			t.Logf("%s: %s", name, strings.TrimSpace(line))
		}
	}
}
