//go:build boot && slow

package boot

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// awaitOpenData waits until a node with encrypted data runs its server, and every must control passes.
func awaitOpenData(t *testing.T, node *imagelab.Node) *report.Document {
	t.Helper()
	awaitOpenGate(t, node)
	document := verdictOf(t, node)
	requirePass(t, document)
	requireOutcome(t, document, control.Pass, "data-sealed", "firmware-authority-own")
	return document
}

// requireLockedData requires that the TPM refuses the key of the data, and that the server stays down.
func requireLockedData(t *testing.T, node *imagelab.Node) {
	t.Helper()
	requireOutcome(t, verdictOf(t, node), control.Fail, "data-sealed")
	requireConsole(t, node, "Failed to unseal secret using TPM2")
	requireServerDown(t, node)
}

// requireRecoveryKey opens both partitions of a raw disk with the key that the node has delivered, and reads to what
// the TPM binds them.
func requireRecoveryKey(t *testing.T, disk string, recipient age.Identity) {
	t.Helper()
	delivered := must.Get(filepath.Glob(filesOf(t, disk, "strongroom-var") + "/lib/hostcheck/recovery/*.age"))
	if len(delivered) == 0 {
		t.Fatal("the node has no recovery key")
	}
	sealed := armor.NewReader(bytes.NewReader(must.Get(os.ReadFile(delivered[0]))))
	text := must.Get(io.ReadAll(must.Get(age.Decrypt(sealed, recipient))))
	_, key, _ := strings.Cut(string(text), "\nkey: ")
	for _, label := range []string{"strongroom-vault", "strongroom-audit"} {
		device := cut(t, disk, label)
		opens := func(key string) bool {
			open := exec.Command("cryptsetup", "open", "--test-passphrase", "--key-file=-", device)
			open.Stdin = strings.NewReader(key)
			return open.Run() == nil
		}
		if !opens(strings.TrimSpace(key)) {
			t.Errorf("the recovery key does not open %s", label)
		}
		if opens(strings.Repeat("c", 71)) {
			t.Errorf("another key opens %s", label)
		}
		header := string(output(t, "cryptsetup", "luksDump", device))
		for _, want := range []string{"systemd-tpm2", "tpm2-hash-pcrs:   7+12", "tpm2-pubkey-pcrs: 11"} {
			if !strings.Contains(header, want) {
				t.Errorf("%s: the LUKS header does not show %q:\n%s", label, want, header)
			}
		}
	}
}
