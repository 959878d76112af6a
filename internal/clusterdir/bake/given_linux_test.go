package bake

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestLoginFindsTheServerOfAGivenImage(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	t.Setenv("STRONGROOM_CACHE", t.TempDir())
	dir := clusterdir.Directory(t.TempDir())
	write := func(path string, content []byte) {
		must.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must.NoError(t, os.WriteFile(path, content, 0o755))
	}
	const program = "/bin/true"
	sum := must.Get(programDigest(runtime.GOARCH, program))
	write(dir.Path(GivenFile), fmt.Appendf(nil, `{"profile": "vault/vm", "architecture": %q, "binaries": [{"path": "/usr/bin/vault", "sha256": %q}]}`,
		runtime.GOARCH, sum))
	if name, path := PresentServer(t.Context(), dir); name != "vault" || path != "" {
		t.Errorf("before the restore test, %q is at %q", name, path)
	}

	cached := filepath.Join(cacheDir(dir, "programs"), sum, "vault")
	write(cached, must.Get(os.ReadFile(program)))
	if name, path := PresentServer(t.Context(), dir); name != "vault" || path != cached {
		t.Errorf("after the restore test, %q is at %q", name, path)
	}
}
