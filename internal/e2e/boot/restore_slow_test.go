//go:build boot && slow

package boot

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/vmcluster"
)

// TestRestoreOnANode restores more than 200 MB into a new cluster of one booted node, with imagebuild. Before that an upload stands still for longer
// than the server's default timeouts and is ended by a power cut; the next start must free the room that it has taken.
func TestRestoreOnANode(t *testing.T) {
	dir := t.TempDir()
	if out, err := exec.Command("go", "build", "-o", dir, "github.com/strongroom/strongroom/cmd/imagebuild").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	c := newCluster(t, vmcluster.ClusterOptions{Nodes: 1, Seal: vmcluster.SealTransit})
	const name = "node-1"
	archive, identity, oldToken := lostCluster(t, c, dir)
	ctx, cancel := context.WithTimeout(t.Context(), 45*time.Minute)
	defer cancel()
	await := func(what string, try func(context.Context) error) {
		t.Helper()
		ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
		defer cancel()
		if err := wait.Until(ctx, clusterPollInterval, try); err != nil {
			t.Fatalf("%s: %v", what, err)
		}
	}
	must.NoError(t, c.Up(ctx))
	empty := freeData(t, ctx, c.Node(name))

	file, err := os.Open(archive)
	must.NoError(t, err)
	defer file.Close()
	plain, err := age.Decrypt(file, identity)
	must.NoError(t, err)
	body, feed := io.Pipe()
	defer feed.Close()
	client := clientOf(t, c, name)
	go func() {
		body.CloseWithError(fmt.Errorf("the upload has ended: %v", client.Sys().RaftSnapshotRestoreWithContext(ctx, body, true)))
	}()
	_, err = io.CopyN(feed, plain, 10e6)
	must.NoError(t, err)
	time.Sleep(95 * time.Second)
	_, err = io.CopyN(feed, plain, 90e6)
	must.NoError(t, err)
	await("the upload takes room on the data partition", func(ctx context.Context) error {
		if taken := empty - freeData(t, ctx, c.Node(name)); taken < 80e6 {
			return fmt.Errorf("only %.0f bytes", taken)
		}
		return nil
	})
	time.Sleep(45 * time.Second) // the kernel writes the file to the disk
	must.NoError(t, c.Kill(name))
	must.NoError(t, c.Start(ctx, name))
	await("the node is active again", func(ctx context.Context) error { return vmcluster.AwaitLeadership(ctx, clientOf(t, c, name)) })
	if taken := empty - freeData(t, ctx, c.Node(name)); taken > 40e6 {
		t.Errorf("the interrupted upload still takes %.0f bytes", taken)
	}

	n := c.Node(name)
	_, agentPort, err := net.SplitHostPort(n.Address(c.Services().Telemetry))
	must.NoError(t, err)
	must.NoError(t, errors.Join(os.WriteFile(filepath.Join(dir, "ca.pem"), c.CA(), 0o600), os.WriteFile(filepath.Join(dir, "key.txt"), []byte(identity.String()), 0o600)))
	command := exec.CommandContext(ctx, filepath.Join(dir, "imagebuild"), "snapshot", "restore", archive, "--yes", "--identity", "key.txt", "--agent-port", agentPort)
	command.Dir = dir
	command.Env = []string{"VAULT_ADDR=https://" + n.Address(c.Services().API), "VAULT_CACERT=ca.pem", "VAULT_TOKEN=" + string(c.Keys().RootToken.Reveal())}
	out, err := command.CombinedOutput()
	t.Logf("imagebuild snapshot restore:\n%s", out)
	must.NoError(t, err)
	if strings.Contains(string(out), "warning") || !strings.Contains(string(out), "free, and needs up to") {
		t.Error("not every check was made")
	}
	client = clientOf(t, c, name)
	client.SetToken(oldToken)
	secret, err := client.Logical().ReadWithContext(ctx, "kv/canary")
	if err != nil || secret == nil || secret.Data["value"] != "from the lost cluster" {
		t.Errorf("the canary: %+v, %v", secret, err)
	}
}

var freeDataLine = regexp.MustCompile(`(?m)^hostcheck_filesystem_avail_bytes\{partition="data"\} (\S+)`)

func freeData(t *testing.T, ctx context.Context, n *imagelab.Node) float64 {
	t.Helper()
	page, err := n.Metrics(ctx)
	found := freeDataLine.FindSubmatch(page)
	if found == nil {
		t.Fatalf("the agent does not report the free space: %v", err)
	}
	free, err := strconv.ParseFloat(string(found[1]), 64)
	if err != nil {
		t.Fatal(err)
	}
	return free
}

// lostCluster runs a server on this machine with the seal of the lab, fills it, and returns its encrypted snapshot and its root token.
func lostCluster(t *testing.T, c *vmcluster.Cluster, dir string) (archive string, identity *age.X25519Identity, token string) {
	ctx := t.Context()
	sealing, err := c.Transit().Token(ctx)
	must.NoError(t, err)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	must.NoError(t, os.WriteFile(ca, c.CA(), 0o600))
	seal := fmt.Sprintf(`seal "transit" {
  address = "https://%s"
  token = %q
  key_name = %q
  mount_path = "transit/"
  tls_ca_cert = %q
}
`, c.Transit().Address, sealing.Reveal(), imagelab.TransitKey, ca)
	server := servertest.Start(t, c.Options().VaultBinary, &servertest.Config{Extra: seal})
	defer server.Stop(os.Kill)
	server.Activate(t)
	client, err := imagelab.NewClient(server.URL, nil)
	must.NoError(t, err)
	client.SetToken(server.Token)
	must.NoError(t, client.Sys().Mount("kv", &vault.MountInput{Type: "kv"}))
	_, err = client.Logical().Write("kv/canary", map[string]any{"value": "from the lost cluster"})
	must.NoError(t, err)
	random := make([]byte, 300_000)
	_, _ = rand.Read(random)
	for i := range 520 {
		_, err := client.Logical().Write(fmt.Sprint("kv/", i), map[string]any{"value": base64.StdEncoding.EncodeToString(random)})
		must.NoError(t, err)
	}

	identity, err = agekey.Generate()
	must.NoError(t, err)
	file, err := os.Create(filepath.Join(dir, "lost.snap.age"))
	must.NoError(t, err)
	defer file.Close()
	encrypted, err := age.Encrypt(file, identity.Recipient())
	must.NoError(t, err)
	must.NoError(t, errors.Join(client.Sys().RaftSnapshotWithContext(ctx, encrypted), encrypted.Close()))
	if info, err := file.Stat(); err != nil || info.Size() < 200e6 {
		t.Fatalf("the backup is too small: %v, %v", info, err)
	}
	return file.Name(), identity, server.Token
}
