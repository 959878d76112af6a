//go:build boot && slow

package boot

import (
	"crypto"
	"crypto/ed25519"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var (
	seedKey  = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	seedKeys = string(must.Get(signature.PublicPEM(seedKey.Public())))
)

// seedFiles gives credentials the names that they have in a seed.
func seedFiles(credentials []qemu.Credential) map[string][]byte {
	files := map[string][]byte{}
	for _, c := range credentials {
		if c.Name == node.CredentialConfig {
			c.Name = seed.Config
		}
		files[c.Name] = c.Value.Reveal()
	}
	return files
}

// writeSeed returns the path of a volume like those that up writes. Without a key it is not signed.
func writeSeed(t testing.TB, files map[string][]byte, key crypto.Signer) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "seed.raw")
	must.NoError(t, os.WriteFile(path, must.Get(seed.Image(files, key)), 0o600))
	return path
}

const seedType = "5D0C1C6E-7A3B-4F52-9E41-8B6F2D9A7C13"

// withSeed returns a copy of a disk image with a signed seed in a partition, like that of a rack.
func withSeed(t *testing.T, image string, files map[string][]byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "seeded.raw")
	output(t, "cp", "--sparse=always", image, path)
	add := exec.Command("sfdisk", "--quiet", "--append", "--no-reread", "--no-tell-kernel", path)
	add.Stdin = strings.NewReader("size=2MiB, type=" + seedType + ", name=strongroom-seed\n")
	if said, err := add.CombinedOutput(); err != nil {
		t.Fatalf("sfdisk: %v: %s", err, said)
	}
	disk, err := os.OpenFile(path, os.O_WRONLY, 0)
	must.NoError(t, err)
	defer disk.Close()
	_, err = disk.WriteAt(must.Get(seed.Image(files, seedKey)), partition(t, path, "strongroom-seed"))
	must.NoError(t, err)
	return path
}
