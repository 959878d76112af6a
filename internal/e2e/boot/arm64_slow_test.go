//go:build boot && slow

package boot

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// TestBootARM64 bakes and boots an image for arm64 on either architecture: every must control passes, and the node shuts down cleanly.
func TestBootARM64(t *testing.T) {
	t.Parallel()
	dir := baked(t, recipe{name: "arm64", architecture: image.ARM64, serverProgram: vaultForARM64(t), agentProgram: hostcheckForARM64(t)})
	node := start(t, qemu.Config{Architecture: qemu.ARM64, Disk: newDisk(t, filepath.Join(dir, "disk.raw")), UUID: qemu.NewUUID()})
	requireImage(t, verdictOf(t, node), dir)
	powerOff(t, node)
}

// vaultForARM64 compiles Vault into a cache of its own, which takes ten minutes the first time.
func vaultForARM64(t *testing.T) string {
	cache := filepath.Join(must.Get(image.UserCache()), image.ARM64)
	build := []string{"GOARCH=" + image.ARM64, "STRONGROOM_CACHE=" + cache, "PREBUILT=", "../../../tools/build"}
	must.NoError(t, run(t.Context(), "env", append(build, "vault")...))
	return strings.TrimSpace(string(output(t, "env", append(build, "--path", "vault")...)))
}

func hostcheckForARM64(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "hostcheck")
	must.NoError(t, run(t.Context(), "env", "CGO_ENABLED=0", "GOARCH="+image.ARM64,
		"go", "build", "-trimpath", "-ldflags=-s -w", "-o", path, "../../../cmd/hostcheck"))
	return path
}
