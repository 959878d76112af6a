//go:build boot && slow

package boot

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/inspect"
	nodeslot "github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

const testSlotSize = 512 << 20

// TestTwoSlotsOnDebian12 installs from an ISO. The loader of Debian 12 measures more than that of Debian 13, and in
// another way with and without Secure Boot.
func TestTwoSlotsOnDebian12(t *testing.T) {
	t.Parallel()
	r := recipe{name: "slots-12", distribution: "debian/bookworm", slotSize: testSlotSize, formats: []string{image.FormatRaw, image.FormatISO}}
	dir := bakeAndInspect(t, r)
	disk, err := qemu.NewEmptyDisk(t.Context(), t.TempDir(), "data", 5<<30)
	if err != nil {
		t.Fatal(err)
	}
	installer := start(t, qemu.Config{CD: filepath.Join(dir, "disk.iso"), Extra: []*qemu.Disk{disk}, UUID: qemu.NewUUID()})
	requireReset(t, installer, "installed to /dev/vda")

	tpm, err := qemu.NewTPM(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	config := qemu.Config{Disk: withRootlessTrial(t, disk, dir), UUID: qemu.NewUUID(), TPM: tpm}
	requireReset(t, start(t, config), "after a failure of the initrd")
	for _, config.SecureBoot = range []*qemu.SecureBoot{nil, enrolled(t, dir)} {
		node := start(t, config)
		document := verdictOf(t, node)
		requirePass(t, document)
		requireOutcome(t, document, "slot-entries-mounted", control.Pass)
		requireAttested(t, node, dir)
		if isLastBoot := config.SecureBoot != nil; isLastBoot {
			underLoad(t, node)
		}
		powerOff(t, node)
		requireUndisturbed(t, node, "vault")
	}
	requireEntries(t, config.Disk, nodeslot.FirstEntry(rootHashOf(t, dir)))
}

// bakeAndInspect returns the output directory of a bake, in which inspect finds no fault.
func bakeAndInspect(t *testing.T, r recipe) string {
	t.Helper()
	if err := bake(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(workDir, r.name)
	found, err := inspect.Inspect(t.Context(), dir, inspect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	passed := map[string]bool{}
	for _, c := range found.Checks {
		if passed[c.ID] = c.Verdict == inspect.Pass; c.Verdict == inspect.Fail {
			t.Errorf("inspect: %+v", c)
		}
	}
	for _, id := range []string{"loader-measurements", "loader-settings", "idle-slot", "kernel-root"} {
		if !passed[id] {
			t.Errorf("inspect has not passed the check %s", id)
		}
	}
	return dir
}

func rootHashOf(t *testing.T, dir string) string {
	t.Helper()
	manifest, err := imagelab.ReadManifest(filepath.Join(dir, image.ManifestName))
	if err != nil {
		t.Fatal(err)
	}
	return manifest.RootHash
}

// withRootlessTrial returns a copy of a disk with an armed kernel whose root does not exist. Its signature is invalid.
func withRootlessTrial(t *testing.T, disk *qemu.Disk, dir string) *qemu.Disk {
	t.Helper()
	path, hash := raw(t, disk), rootHashOf(t, dir)
	kernel := output(t, "mtype", "-i", path+"@@1M", "::/"+nodeslot.Entries+"/"+nodeslot.FirstEntry(hash))
	changed := filepath.Join(t.TempDir(), "kernel")
	if err := os.WriteFile(changed, bytes.ReplaceAll(kernel, []byte(hash), bytes.Repeat([]byte("a"), len(hash))), 0o600); err != nil {
		t.Fatal(err)
	}
	output(t, "mcopy", "-i", path+"@@1M", changed, "::/"+nodeslot.Entries+"/2-aaaaaaaaaaaa+1.efi")
	return newDisk(t, path)
}

// requireEntries compares the files of the boot loader's directory on a disk that is not in use.
func requireEntries(t *testing.T, disk *qemu.Disk, want ...string) {
	t.Helper()
	path := raw(t, disk)
	defer os.Remove(path)
	listing := string(output(t, "mdir", "-b", "-i", path+"@@1M", "::/"+nodeslot.Entries))
	got := strings.Fields(strings.ReplaceAll(listing, "::/"+nodeslot.Entries+"/", ""))
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Fatalf("the entries are %q, want %q", got, want)
	}
}

// requireReset waits until a machine has rebooted by itself, which ends QEMU. Its console must show the texts.
func requireReset(t *testing.T, node *imagelab.Node, texts ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*bootTimeout)
	defer cancel()
	if how, err := node.Wait(ctx); err != nil || how.Reason != "guest-reset" {
		t.Fatalf("the machine has not rebooted: %+v, %v", how, err)
	}
	t.Logf("rebooted after %.0f s", node.Uptime().Seconds())
	requireConsole(t, node, texts...)
	if err := node.Close(); err != nil {
		t.Fatal(err)
	}
}

func requireConsole(t *testing.T, node *imagelab.Node, texts ...string) {
	t.Helper()
	console, err := os.ReadFile(node.ConsoleLog())
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range texts {
		if !bytes.Contains(console, []byte(text)) {
			t.Errorf("the console does not show %q", text)
		}
	}
}
