//go:build boot && slow

package boot

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

// proveCluster initialises the first member with a transit seal, whose Vault is outside. The other members must join unattended.
// The nodes in unfit come after the members. They boot the given disks, and must stay outside.
func proveCluster(t *testing.T, members []string, unfit map[string]string) (context.Context, *vmcluster.Cluster) {
	t.Helper()
	const statsPort = 8125
	first, last := members[0], members[len(members)-1]
	c := newCluster(t, vmcluster.ClusterOptions{
		Image: withChosenServer(t), Nodes: len(members) + len(unfit), Disks: unfit, Seal: vmcluster.SealTransit, Operator: true,
		Blocks: []string{fmt.Sprintf("telemetry {\n  statsd_address = \"%s:%d\"\n}\n", network.Host, statsPort)},
		Prepare: func(name string, credentials []qemu.Credential) ([]qemu.Credential, error) {
			if name == last { // The test can read from it only if its agent opens the firewall after the join.
				hideUninitialised(credentials)
			}
			return credentials, nil
		},
	})
	figures := receiveStats(t, c, statsPort)
	ctx := bringUp(t, c)

	t.Run("autopilot is healthy and counts every member", func(t *testing.T) {
		state, err := c.Autopilot(ctx)
		must.NoError(t, err)
		tolerance := (len(members) - 1) / 2
		if !state.Healthy || state.FailureTolerance != tolerance || len(state.Voters) != len(members) {
			t.Errorf("autopilot: %+v; want %d healthy voters, of which %d may fail", state, len(members), tolerance)
		}
		requirePeers(t, ctx, c, members...)
	})
	t.Run("every member reports that it is ready", func(t *testing.T) { requireReady(t, ctx, c, members...) })
	t.Run("what is written on one node can be read on another", func(t *testing.T) {
		writer, reader := clientOf(t, c, first), clientOf(t, c, last)
		must.NoError(t, writer.Sys().MountWithContext(ctx, "proof", &vault.MountInput{Type: "kv"}))
		value := fmt.Sprint(time.Now().UnixNano())
		_, err := writer.Logical().WriteWithContext(ctx, "proof/entry", map[string]any{"value": value})
		must.NoError(t, err)
		secret, err := reader.Logical().ReadWithContext(ctx, "proof/entry")
		if err != nil || secret == nil || secret.Data["value"] != value {
			t.Errorf("read %+v, %v; want %s", secret, err, value)
		}
	})
	t.Run("Prometheus and StatsD learn the same", func(t *testing.T) {
		requireScraped(t, ctx, c)
		requireCleanMetrics(t, ctx, c)
		figures.require(t, "hostcheck", network.Machines, len(c.Members()))
	})
	t.Run("the sandboxes have denied the members nothing", func(t *testing.T) {
		for _, name := range members {
			requireUndisturbed(t, c.Node(name), servertest.Product().Account)
		}
	})
	return ctx, c
}

// hideUninitialised sets that key in the node.hcl among the credentials, as the modules do.
func hideUninitialised(credentials []qemu.Credential) {
	for i, c := range credentials {
		if c.Name == node.CredentialConfig {
			config := bytes.Replace(c.Value.Reveal(), []byte("firewall {"), []byte("firewall {\n# strongroom: hide_uninitialised"), 1)
			credentials[i].Value = reference.NewSecret(config)
		}
	}
}
