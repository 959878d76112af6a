//go:build boot && slow

package boot

import (
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/image/measure"
	identity "github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// TestSecureBoot boots a node with Secure Boot and a TPM. The node's report shows both, and that the PCRs are those that the bake has calculated; so does an
// attestation.
func TestSecureBoot(t *testing.T) {
	t.Parallel()
	dir := filepath.Dir(variant(t, "verbose", overlay.File("/usr/lib/strongroom/cmdline.d/60-loglevel.conf", "loglevel=7\n"))) // for the kernel's own message
	measurements, err := os.ReadFile(filepath.Join(dir, measure.FileName))
	if err != nil {
		t.Fatal(err)
	}
	tpm, err := qemu.NewTPM(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	node := start(t, qemu.Config{
		Disk: newDisk(t, filepath.Join(dir, "disk.raw")), UUID: qemu.NewUUID(), SecureBoot: enrolled(t, dir), TPM: tpm,
		Credentials: []qemu.Credential{{Name: identity.CredentialMeasurements, Value: reference.NewSecret(measurements)}},
	})
	document := verdictOf(t, node)
	requirePass(t, document)
	for _, id := range []string{"firmware-secure-boot-on", "firmware-tpm-present", "firmware-measurements-expected"} {
		requireOutcome(t, document, id, control.Pass)
	}
	judged := map[string]bool{}
	for _, o := range controlOf(t, document, "firmware-measurements-expected").Observations {
		judged[path.Base(o.Source)] = true
	}
	for _, register := range []string{"4", "7", "11"} {
		if !judged[register] {
			t.Errorf("PCR %s was not checked: %v", register, judged)
		}
	}
	requireAttested(t, node, dir)
	console, err := os.ReadFile(node.ConsoleLog())
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(console), "Secure boot enabled") {
		t.Error("the console does not show that the kernel has detected Secure Boot")
	}
	powerOff(t, node)
}
