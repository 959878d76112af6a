//go:build boot

package boot

import (
	"crypto"
	"crypto/ed25519"
	"os"
	"path/filepath"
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
