//go:build boot && slow

package boot

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/inspect"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// An emulated processor takes no microcode, so the test only looks where the kernel would.
func TestBootOnServerHardware(t *testing.T) {
	t.Parallel()
	r := recipe{name: "hardware", platform: "metal", blockSize: 4096, packages: image.NetworkFirmware("debian/trixie")}
	if err := bake(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(workDir, r.name)
	found, err := inspect.Inspect(t.Context(), dir, inspect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range found.Checks {
		if c.Verdict == inspect.Fail {
			t.Errorf("inspect: %+v", c)
		}
	}

	scratch := t.TempDir()
	extract := exec.Command("sh", "-ec", `mcopy -i "$1"@@1M ::/EFI/BOOT/BOOTX64.EFI uki.efi
objcopy -O binary --only-section .initrd uki.efi initrd`, "sh", filepath.Join(dir, "disk.raw"))
	extract.Dir = scratch
	if output, err := extract.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	initrd, err := os.ReadFile(filepath.Join(scratch, "initrd"))
	if err != nil {
		t.Fatal(err)
	}
	early, _, _ := bytes.Cut(initrd, []byte("TRAILER!!!"))
	for _, vendor := range []string{"AuthenticAMD", "GenuineIntel"} {
		if !bytes.HasPrefix(early, []byte("070701")) || !bytes.Contains(early, []byte("kernel/x86/microcode/"+vendor+".bin")) {
			t.Errorf("the initrd does not begin with the microcode of %s", vendor)
		}
	}

	disk := newDisk(t, filepath.Join(dir, "disk.raw"))
	if !disk.Native {
		t.Fatal("the machine's disk does not have blocks of 4,096 bytes")
	}
	node := start(t, qemu.Config{Disk: disk, UUID: qemu.NewUUID(), Watchdog: true})
	document := verdictOf(t, node)
	requirePass(t, document)
	requireOutcome(t, document, "watchdog-running", control.Pass)
	underLoad(t, node)
	powerOff(t, node)
	requireUndisturbed(t, node, "vault")
}
