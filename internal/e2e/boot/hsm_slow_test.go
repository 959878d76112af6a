//go:build boot && slow

package boot

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// softHSMControls tell the library where its configuration is, as docs/operate/seals.md#use-an-hsm-or-a-key-server does.
const softHSMControls = `family: site
controls:
  - id: site-hsm-environment
    title: The PKCS#11 library finds its configuration
    severity: must
    stage: boot
    guide: [B16]
    rationale: The library reads the path of its configuration from the environment.
    fix: bake the image again
    resources:
      - unit_property:
          unit: ${server.unit}
          name: hsm
          section: Service
          properties: {Environment: SOFTHSM2_CONF=/opt/hsm/softhsm2.conf}
`

// TestBootPKCS11Library proves the sandbox for the seal pkcs11, which only builds of the servers support that the tests
// cannot get. In their place, a dynamically linked plugin with locked memory loads SoftHSM, keeps a token on the data
// partition, encrypts with it, and opens the TPM as the module's device.
func TestBootPKCS11Library(t *testing.T) {
	t.Parallel()
	const library = "/opt/hsm/libsofthsm2.so"
	softHSM, err := os.ReadFile("/usr/lib/softhsm/libsofthsm2.so")
	if err != nil {
		t.Fatalf("%v: install the package libsofthsm2", err)
	}
	plugin := filepath.Join(t.TempDir(), "example")
	build := exec.CommandContext(t.Context(), "go", "build", "-trimpath", "-ldflags=-s -w", "-o", plugin, ".")
	build.Dir, build.Env = "../../../tools/vault-plugin-example", append(os.Environ(), "CGO_ENABLED=1", "GOWORK=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the plugin with cgo: %v\n%s", err, out)
	}
	if err := bake(t.Context(), recipe{
		name: "hsm", plugin: plugin, packages: []string{"libstdc++6"}, controls: softHSMControls,
		parameters: map[string]string{
			"memory_lock":            "on",
			plugins.LibraryParameter: library,
			plugins.FilesParameter:   "/opt/hsm/softhsm2.conf /etc/ssl/openssl.cnf",
			plugins.DevicesParameter: "/dev/tpmrm0",
		},
		drift: []overlay.Fragment{
			{Path: library, Mode: 0o644, Content: softHSM},
			overlay.File("/opt/hsm/softhsm2.conf", "directories.tokendir = /var/lib/vault/tmp\n"),
		},
	}); err != nil {
		t.Fatal(err)
	}
	tpm, err := qemu.NewTPM(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	node := start(t, qemu.Config{Disk: newDisk(t, filepath.Join(workDir, "hsm", "disk.raw")), UUID: qemu.NewUUID(), TPM: tpm})
	document := verdictOf(t, node)
	requirePass(t, document)
	requireOutcome(t, document, "pkcs11-library-baked", control.Pass)
	requireOutcome(t, document, "pkcs11-restarts-spaced", control.Pass)
	requireUI(t, node, false)

	ctx, cancel := context.WithTimeout(t.Context(), loadTimeout)
	defer cancel()
	client := unsealed(t, ctx, node)
	baked, _ := bakedExample(t, ctx, node)
	useExample(t, ctx, client, baked)
	if status := readField(t, ctx, client, "first/process", "status"); !regexp.MustCompile(`VmLck:\s+[1-9]`).MatchString(status) {
		t.Errorf("the plugin has not locked its memory:\n%s", status)
	}
	answer, err := client.Logical().WriteWithContext(ctx, "first/token",
		map[string]any{"library": library, "device": "/dev/tpmrm0", "text": "sixteen bytes..."})
	if err != nil || answer.Data["text"] != "sixteen bytes..." {
		t.Errorf("encrypt and decrypt with the token: %+v, %v", answer, err)
	}
	requireStillPassing(t, ctx, node)
	powerOff(t, node)
	requireUndisturbed(t, node, "vault")
}
