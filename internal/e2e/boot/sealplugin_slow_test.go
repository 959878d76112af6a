//go:build boot && slow

package boot

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// TestBootSealPlugin boots an image of OpenBao with the plugin of a seal twice: the gate opens, the server starts the plugin inside its sandbox, and unseals
// itself after the second boot.
func TestBootSealPlugin(t *testing.T) {
	servertest.Binary(t, servertest.OpenBao)
	t.Parallel()
	if out, err := exec.CommandContext(t.Context(), "../../../tools/build", "openbao-awskms").CombinedOutput(); err != nil {
		t.Fatalf("tools/build openbao-awskms: %v\n%s", err, out)
	}
	path, err := exec.CommandContext(t.Context(), "../../../tools/build", "--path", "openbao-awskms").Output()
	if err != nil {
		t.Fatal(err)
	}
	plugin, err := os.ReadFile(strings.TrimSpace(string(path)))
	if err != nil {
		t.Fatal(err)
	}
	ca := certtest.NewCA(t, certtest.Today())
	kms := nodetest.NewKMS(t, ca, "host.lab")
	if err := bake(t.Context(), recipe{
		name: "sealplugin", server: "openbao",
		drift: []overlay.Fragment{{Path: "/usr/libexec/openbao/awskms", Mode: 0o755, Content: plugin}, overlay.File("/etc/ssl/certs/kms.pem", string(ca.PEM))},
	}); err != nil {
		t.Fatal(err)
	}
	var credentials []qemu.Credential
	for _, name := range slices.Sorted(maps.Keys(kms.Credentials)) {
		credentials = append(credentials, qemu.Credential{Name: name, Value: reference.NewSecret([]byte(kms.Credentials[name]))})
	}
	disk, uuid := newDisk(t, filepath.Join(workDir, "sealplugin", "disk.raw")), qemu.NewUUID()
	boot := func() *imagelab.Node {
		t.Helper()
		net, err := network.New(testLog())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { net.Close() })
		const port = 8443
		if err := net.Expose(port, kms.Listener.Addr().String()); err != nil {
			t.Fatal(err)
		}
		booted := startConfigured(t, imagelab.NodeConfig{
			Blocks: []string{kms.Seal(fmt.Sprintf("https://host.lab:%d", port))},
			Config: qemu.Config{Disk: disk, UUID: uuid, Network: net, Credentials: credentials},
		})
		requirePass(t, verdictOf(t, booted))
		return booted
	}
	first := boot()
	mustRequest(t, first, "", "PUT", "/v1/sys/init", map[string]any{"recovery_shares": 1, "recovery_threshold": 1}, nil)
	awaitServing(t, first)
	powerOff(t, first)

	second := boot()
	awaitServing(t, second)
	powerOff(t, second)
	requireUndisturbed(t, second, "openbao")
}
