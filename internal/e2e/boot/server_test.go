//go:build boot

package boot

import (
	"context"
	"fmt"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// vaultOf is a client of the node's API.
func vaultOf(t testing.TB, n *imagelab.Node) *vault.Client {
	t.Helper()
	client, err := imagelab.NewClient("https://"+n.Address(n.Services.API), n.Trust())
	must.NoError(t, err)
	client.SetMaxRetries(2) // an emulated node may be slow to answer
	return client
}

// initialise makes the server an active cluster of one, with any seal, and returns a client with the root token.
func initialise(t *testing.T, node *imagelab.Node) *vault.Client {
	t.Helper()
	client := vaultOf(t, node)
	seal, err := client.Sys().SealStatusWithContext(t.Context())
	must.NoError(t, err)
	request := vault.InitRequest{SecretShares: 1, SecretThreshold: 1}
	if seal.RecoverySeal {
		request = vault.InitRequest{RecoveryShares: 1, RecoveryThreshold: 1}
	}
	made, err := client.Sys().InitWithContext(t.Context(), &request)
	must.NoError(t, err)
	client.SetToken(made.RootToken)
	for _, key := range made.Keys {
		_, err := client.Sys().UnsealWithContext(t.Context(), key)
		must.NoError(t, err)
	}
	awaitActive(t, node)
	return client
}

func awaitActive(t testing.TB, node *imagelab.Node) {
	t.Helper()
	client := vaultOf(t, node)
	await(t, node, "an active server", answerTimeout, func(ctx context.Context) error {
		leader, err := client.Sys().LeaderWithContext(ctx)
		if err == nil && !leader.IsSelf {
			err = fmt.Errorf("the leader is %q", leader.LeaderAddress)
		}
		return err
	})
}

// enableAudit enables the audit devices that a bootstrap would enable. The server gives the journal 20 ms to accept its
// connection, which an emulated machine can miss.
func enableAudit(t *testing.T, node *imagelab.Node, client *vault.Client) {
	t.Helper()
	for _, device := range render.AuditDevices(vaultProduct(), nil) {
		options := &vault.EnableAuditOptions{Type: device.Type, Options: device.Options}
		await(t, node, "the audit device "+device.Path(), answerTimeout, func(ctx context.Context) error {
			return client.Sys().EnableAuditWithOptionsWithContext(ctx, device.Path(), options)
		})
	}
}

func readField(t *testing.T, client *vault.Client, path, field string) string {
	t.Helper()
	secret, err := client.Logical().ReadWithContext(t.Context(), path)
	if err != nil || secret == nil {
		t.Fatalf("read %s: %v, %v", path, secret, err)
	}
	return fmt.Sprint(secret.Data[field])
}
