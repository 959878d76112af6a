//go:build boot && slow

package boot

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/operate/firmware"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	sharesReleased = "the TPM has released the shares"
	tpmRefuses     = "Failed to unseal secret using TPM2"
	scriptEnded    = "the script has ended"
	// askForShares does as root what an image without self_unseal has no unit for.
	askForShares = "hostcheck self-unseal start\n"
)

// TestOnlyTheUnchangedNodeUnsealsItself enrols a node in its first boot, and the second follows a power cut. Each
// subtest boots it again, and can be selected alone.
func TestOnlyTheUnchangedNodeUnsealsItself(t *testing.T) {
	t.Parallel()
	r := selfUnsealRecipe("self-unseal")
	r.slotSize = testSlotSize
	must.NoError(t, bake(t.Context(), r))
	m := newSeededMachine(t, filepath.Join(workDir, r.name))
	m.config.Disk = newDisk(t, withSeed(t, filepath.Join(workDir, r.name, "disk.raw"), m.access.Operators.CA))

	first := m.boot(t, m.config)
	opened(t, "the first boot", verdictOf(t, first))
	m.initialiseAndEnrol(t, first)
	requireUndisturbed(t, first, "vault")
	must.NoError(t, first.Kill())

	unsealsItself := func(t *testing.T) *imagelab.Node {
		n := m.boot(t, m.config)
		opened(t, "the unchanged node", verdictOf(t, n))
		awaitShown(t, n, bootTimeout, sharesReleased)
		awaitLeading(t, n)
		if state := m.status(t).SelfUnseal; !state.IsReady() {
			t.Errorf("the node reports %+v", state)
		}
		return n
	}
	second := unsealsItself(t)
	powerOff(t, second)
	requireUndisturbed(t, second, "vault")
	t.Log("the node has unsealed itself after a power cut")

	needsHolders := func(t *testing.T, config qemu.Config, why ...string) {
		n := m.boot(t, config)
		opened(t, "the changed node", verdictOf(t, n))
		awaitShown(t, n, bootTimeout, why[0])
		requireConsole(t, n, why...)
		if seal := must.Get(vaultOf(t, n).Sys().SealStatusWithContext(t.Context())); !seal.Initialized || !seal.Sealed || seal.Progress > 0 {
			t.Fatalf("got %+v, want a sealed server without a share", seal)
		}
		m.giveShares(t, nil)
		awaitLeading(t, n)
		requireUndisturbed(t, n, "vault")
		turnOff(t, n)
	}
	t.Run("a credential by SMBIOS", func(t *testing.T) {
		config := m.config
		config.Credentials = []qemu.Credential{ // Each would close the gate if it had an effect.
			{Name: "tmpfiles.extra", Value: reference.NewSecret([]byte("f " + node.ResetPath + "\n"))},
			{Name: node.CredentialConfig, Value: reference.NewSecret([]byte("{"))},
		}
		needsHolders(t, config, "SMBIOS tables contain credentials")
	})
	t.Run("a signed image without self_unseal", func(t *testing.T) {
		other := selfUnsealRecipe("no-self-unseal")
		delete(other.parameters, baseline.SelfUnseal)
		image := bakeWithScript(t, other, askForShares)
		config := m.config
		config.Disk = newDisk(t, transplant(t, raw(t, m.config.Disk), image))
		needsHolders(t, config, scriptEnded, "the node does not unseal itself")
	})

	t.Run("a closed gate", func(t *testing.T) {
		disk := raw(t, m.config.Disk)
		offset, _ := extent(t, disk, "strongroom-var")
		output(t, "debugfs", "-w", "-R", "mkdir "+strings.TrimPrefix(node.ResetPath, "/var"), fmt.Sprintf("%s?offset=%d", disk, offset))
		config := m.config
		config.Disk = newDisk(t, disk)
		n := m.boot(t, config)
		document := verdictOf(t, n)
		requireOutcome(t, document, "data-sealed", control.Pass)
		requireOutcome(t, document, "node-not-held", control.Fail)
		requireVaultDown(t, n)
		if state := m.status(t).SelfUnseal; state == nil || state.Condition != unsealstate.Unknown {
			t.Errorf("the node reports %+v, and should not have asked its TPM", state)
		}
		turnOff(t, n)
	})

	staysLocked := func(t *testing.T, config qemu.Config, why ...string) {
		n := m.boot(t, config)
		refused(t, n, verdictOf(t, n), why...)
		turnOff(t, n)
	}
	t.Run("the disk in another machine", func(t *testing.T) {
		config := m.config
		config.Disk = newDisk(t, m.config.Disk.Path)
		config.UUID = qemu.NewUUID()
		config.TPM = must.Get(qemu.NewTPM(t.TempDir()))
		staysLocked(t, config)
	})
	t.Run("an added kernel argument", func(t *testing.T) {
		config := m.config
		config.OEMStrings = []string{"io.systemd.stub.kernel-cmdline-extra=systemd.import_credentials=yes"}
		staysLocked(t, config, tpmRefuses)
	})
	t.Run("Secure Boot off", func(t *testing.T) {
		config := m.config
		config.SecureBoot = nil
		staysLocked(t, config, tpmRefuses)
	})
	t.Run("more power cuts than the TPM allows wrong passwords", func(t *testing.T) {
		for range 4 {
			n := m.boot(t, m.config)
			awaitShown(t, n, bootTimeout, sharesReleased)
			must.NoError(t, n.Kill())
		}
	})
	t.Run("the unchanged node afterwards, and an announced change of db", func(t *testing.T) {
		n := unsealsItself(t)
		target := must.Get(firmware.Find(t.Context(), m.admin.nodes[0]))
		_, err := target.Announce(t.Context(), messages.AnnounceParameters{Seconds: 3600}, func(sentence string) { t.Log(sentence) })
		requireUndisturbed(t, n, "vault")
		must.NoError(t, err)
		powerOff(t, n)
		requireUndisturbed(t, n, "vault")

		m.config.SecureBoot.DB = append(m.config.SecureBoot.DB, newSigner(t).SignatureList()...)
		n = m.boot(t, m.config)
		awaitShown(t, n, bootTimeout, sharesReleased)
		awaitShown(t, n, bootTimeout, "ending the announcement for strongroom-audit")
		if console := string(must.Get(os.ReadFile(n.ConsoleLog()))); strings.Contains(console, "shares do not follow") {
			t.Error("the shares were not bound anew")
		}
		if state := m.status(t).SelfUnseal; !state.IsReady() {
			t.Errorf("the node reports %+v", state)
		}
		requireUndisturbed(t, n, "vault")
		powerOff(t, n)
	})
}

// bakeWithScript bakes an image that runs a script for bash after the server's start, with its output on the console.
func bakeWithScript(t *testing.T, r recipe, script string) (disk string) {
	r.parameters["allowed_units"] = "script.service"
	r.drift = append(r.drift,
		overlay.File("/usr/lib/script/run", "main() {"+script+"}\noutput=$(main 2>&1)\nprintf '%s\\n"+scriptEnded+"\\n' \"$output\" >/dev/console\n"),
		overlay.File("/usr/lib/systemd/system/script.service", "[Unit]\nAfter=vault.service\n[Service]\nExecStart=/usr/bin/bash /usr/lib/script/run\n"),
		overlay.Symlink("/usr/lib/systemd/system/multi-user.target.wants/script.service", "../script.service"))
	must.NoError(t, bake(t.Context(), r))
	return filepath.Join(workDir, r.name, "disk.raw")
}
