//go:build boot && slow

package boot

import (
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// TestBootProfiles boots what takes too long for `make test`: the other distribution, Vault with locked memory, and the images of other platforms that a virtual machine
// can boot. Every must control passes, Vault works in its sandbox, and the node shuts down cleanly.
// Two of the disks have the formats of vSphere and Azure. That proves the files, but the virtual hardware is QEMU's.
func TestBootProfiles(t *testing.T) {
	t.Parallel()
	for _, r := range []recipe{
		{name: "mlock", parameters: map[string]string{"memory_lock": "on"}, formats: []string{image.FormatVMDK}},
		{name: "cloud", platform: "cloud", formats: []string{image.FormatVHD}},
		{name: "bookworm-mlock", distribution: "debian/bookworm", parameters: map[string]string{"memory_lock": "on"}},
	} {
		t.Run(r.name, func(t *testing.T) {
			if err := bake(t.Context(), r); err != nil {
				t.Fatal(err)
			}
			dir := filepath.Join(workDir, r.name)
			disk := "disk.raw"
			if r.formats != nil {
				disk = "disk." + r.formats[0]
			}
			node := start(t, qemu.Config{Disk: newDisk(t, filepath.Join(dir, disk)), UUID: qemu.NewUUID()})
			document := verdictOf(t, node)
			requirePass(t, document)
			if baked := rootHashOf(t, dir); document.Host.RootHash != baked {
				t.Errorf("the node runs the root %s, want %s", document.Host.RootHash, baked)
			}
			underLoad(t, node)
			powerOff(t, node)
			requireUndisturbed(t, node, "vault")
		})
	}
}
