//go:build boot

package boot

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	// firmwareRefuses is OVMF's message for an untrusted program.
	firmwareRefuses = "Access Denied"
	// verityRefuses is the kernel's panic at a block that does not match the root hash.
	verityRefuses = "dm-verity device corrupted"
	// behindSuperblock is in the first block of a root, which every boot reads. With a change there, the file system would
	// still mount, so only the hash tree can refuse it.
	behindSuperblock = 2048
)

// TestChangedImageDoesNotBoot gives a machine with Secure Boot one disk for each change of the plain image. The firmware
// refuses one program after the other. The last disk has the signed program, whose kernel refuses the changed root.
func TestChangedImageDoesNotBoot(t *testing.T) {
	t.Parallel()
	dir := plain(t)
	disk := filepath.Join(dir, "disk.raw")
	good := output(t, "mtype", "-i", disk+"@@1M", "::/EFI/BOOT/BOOTX64.EFI")
	changed := [][]byte{
		unsigned(t, good),
		signed(t, must.Get(newIdentity()), unsigned(t, good)),
		flipped(t, good, ".cmdline"),
		flipped(t, good, ".linux"),
		flipped(t, good, ".initrd"),
	}
	var disks []*qemu.Disk
	for _, program := range changed {
		disks = append(disks, efiDisk(t, program))
	}
	changedRoot := newDisk(t, disk)
	must.NoError(t, changedRoot.FlipByte(t.Context(), partition(t, disk, "strongroom-root")+behindSuperblock))
	disks = append(disks, changedRoot)

	node := start(t, qemu.Config{Disk: disks[0], Extra: disks[1:], SecureBoot: enrolled(t, dir), UUID: qemu.NewUUID()})
	requireChangedRootRefused(t, node)
	if refused := strings.Count(consoleOf(t, node), firmwareRefuses); refused != len(changed) {
		t.Errorf("the firmware has refused %d programs, want %d", refused, len(changed))
	}
}

// requireChangedRootRefused waits for the panic of the kernel, which resets the machine.
func requireChangedRootRefused(t *testing.T, node *imagelab.Node) {
	t.Helper()
	requireReset(t, node, verityRefuses)
	forbidConsole(t, node, "hostcheck-gate.service")
}
