//go:build boot && slow

package boot

import (
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/lab/vm"
)

// TestBootProfiles boots what takes too long for `make test`: the other distribution, Vault with locked memory, and the images of other platforms that a virtual machine
// can boot. Every must control passes, Vault works in its sandbox, and the node shuts down cleanly.
func TestBootProfiles(t *testing.T) {
	for _, r := range []recipe{
		{name: "bookworm", distribution: "debian/bookworm"},
		{name: "mlock", parameters: map[string]string{"memory_lock": "on"}},
		{name: "cloud", platform: "cloud"},
		{name: "bookworm-mlock", distribution: "debian/bookworm", parameters: map[string]string{"memory_lock": "on"}},
	} {
		t.Run(r.name, func(t *testing.T) {
			if err := bake(t.Context(), r); err != nil {
				t.Fatal(err)
			}
			node := start(t, vm.Config{Disk: newDisk(t, filepath.Join(workDir, r.name, "disk.raw")), UUID: vm.NewUUID()})
			requirePass(t, verdictOf(t, node))
			underLoad(t, node)
			powerOff(t, node)
			requireUndisturbed(t, node, "vault")
		})
	}
}
