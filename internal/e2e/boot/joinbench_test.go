//go:build boot

package boot

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// BenchmarkJoinInGuest compares the agent's join, with all its checks, to the server's own retry_join, from the first response of the server's API until it is
// unsealed. Our images have no retry_join in their configuration; the API request used instead runs the same code in the server.
func BenchmarkJoinInGuest(b *testing.B) {
	const byAgent, byServer = "node-2", "node-3"
	for b.Loop() {
		c := newCluster(b, imagelab.ClusterOptions{Nodes: 3, Seal: imagelab.SealTransit, Prepare: func(name string, given []qemu.Credential) ([]qemu.Credential, error) {
			if name == byServer {
				for i, credential := range given {
					if credential.Name == node.CredentialConfig {
						given[i].Value = reference.NewSecret(withoutJoin(credential.Value.Reveal()))
					}
				}
			}
			return given, nil
		}})
		ctx, cancel := context.WithTimeout(b.Context(), 3*clusterTimeout)
		if err := c.Start(ctx, "node-1"); err != nil {
			b.Fatal(err)
		}
		if err := c.InitialiseFirst(ctx); err != nil {
			b.Fatal(err)
		}
		took := map[string]time.Duration{}
		for _, name := range []string{byAgent, byServer} {
			started := make(chan error, 1)
			go func() { started <- c.Start(ctx, name) }()
			if err := awaitSeal(ctx, c, name, func(*vault.SealStatusResponse) bool { return true }); err != nil {
				b.Fatal(err)
			}
			answered := time.Now()
			if name == byServer {
				retryJoin(b, ctx, c, name)
			}
			if err := awaitSeal(ctx, c, name, isUnsealed); err != nil {
				b.Fatal(err)
			}
			took[name] = time.Since(answered)
			if err := <-started; err != nil {
				b.Fatal(err)
			}
		}
		benchtest.Report(b, benchtest.Row{What: "in a guest: running server to unsealed, with the checks", Took: took[byAgent], Peer: "`retry_join`", PeerTook: took[byServer]})
		cancel()
	}
}

// withoutJoin removes the join block from node.hcl.
func withoutJoin(config []byte) []byte {
	before, rest, _ := strings.Cut(string(config), "join {\n")
	_, after, _ := strings.Cut(rest, "\n}\n")
	return []byte(before + after)
}

func isUnsealed(seal *vault.SealStatusResponse) bool { return seal.Initialized && !seal.Sealed }

// awaitSeal queries a node until its server responds with a status that is wanted. Each request takes time from the guest's processor.
func awaitSeal(ctx context.Context, c *imagelab.Cluster, name string, wanted func(*vault.SealStatusResponse) bool) error {
	return wait.Until(ctx, pollInterval, func(ctx context.Context) error {
		client, err := c.Client(name)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		seal, err := client.Sys().SealStatusWithContext(ctx)
		if err == nil && !wanted(seal) {
			return errors.New(name + " is not ready")
		}
		return err
	})
}

func retryJoin(b *testing.B, ctx context.Context, c *imagelab.Cluster, name string) {
	b.Helper()
	client, err := c.Client(name)
	if err != nil {
		b.Fatal(err)
	}
	leader, err := c.Member("node-1")
	if err != nil {
		b.Fatal(err)
	}
	if _, err := client.Logical().WriteWithContext(ctx, "sys/storage/raft/join", map[string]any{
		"leader_api_addr": "https://" + leader.Lease().Host() + ":8200", "leader_ca_cert": string(c.CA()), "retry": true,
	}); err != nil {
		b.Fatal(err)
	}
}
