//go:build boot && slow

package boot

import (
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// TestBootARM64 bakes and boots an image for arm64 on either architecture: every must control passes, and the node shuts down cleanly.
func TestBootARM64(t *testing.T) {
	t.Parallel()
	// The server may have to be compiled, for which no other bake should wait.
	program := must.Get(serverBinary(vaultProduct(t), image.ARM64))
	dir := baked(t, recipe{name: "arm64", architecture: image.ARM64, serverProgram: program})
	node := start(t, qemu.Config{Architecture: qemu.ARM64, Disk: newDisk(t, filepath.Join(dir, "disk.raw")), UUID: qemu.NewUUID()})
	requireImage(t, verdictOf(t, node), dir)
	powerOff(t, node)
}
