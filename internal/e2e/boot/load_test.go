//go:build boot

package boot

import (
	"crypto/rand"
	"fmt"
	"io"
	"strings"
	"testing"

	vault "github.com/hashicorp/vault/api"
	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	loadWriters = 8
	loadEntries = 24
)

// underLoad lets a new Vault do its work in the sandbox that the image gives it: systemd's settings, the seccomp filter, the
// AppArmor profile, the firewall and the file systems. If one of them takes away something that Vault needs, that shows as
// an error here or on the console. It returns a client with the root token.
func underLoad(t *testing.T, node *imagelab.Node) *vault.Client {
	t.Helper()
	client := initialise(t, node)
	enableAudit(t, node, client)
	writeAndRead(t, client)

	// It reads half of /proc, which a sandbox that hides too much shows first.
	info, err := client.Logical().ReadWithContext(t.Context(), "sys/host-info")
	must.NoError(t, err)
	if info.Data["memory"] == nil || info.Data["cpu"] == nil || info.Data["disk"] == nil || len(info.Warnings) > 0 {
		t.Errorf("host-info: %+v", info)
	}

	// The client fails unless the archive is complete.
	must.NoError(t, client.Sys().RaftSnapshotWithContext(t.Context(), io.Discard))
	return client
}

// writeAndRead uses the mount "load".
func writeAndRead(t *testing.T, client *vault.Client) {
	t.Helper()
	must.NoError(t, client.Sys().MountWithContext(t.Context(), "load", &vault.MountInput{Type: "kv"}))
	kv := client.KVv1("load")
	group, ctx := errgroup.WithContext(t.Context())
	group.SetLimit(loadWriters)
	for i := range loadEntries {
		group.Go(func() error {
			name := fmt.Sprint("entry/", i)
			value := rand.Text() + strings.Repeat("x", 1024)
			if err := kv.Put(ctx, name, map[string]any{"value": value}); err != nil {
				return fmt.Errorf("write %s: %w", name, err)
			}
			secret, err := kv.Get(ctx, name)
			if err != nil {
				return fmt.Errorf("read %s: %w", name, err)
			}
			if secret.Data["value"] != value {
				return fmt.Errorf("%s is not what was written", name)
			}
			return nil
		})
	}
	must.NoError(t, group.Wait())
}
