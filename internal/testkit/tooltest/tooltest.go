// Package tooltest gives tests our own programs, and the programs of other projects that the directory tools pins.
package tooltest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Path returns the path of a tool, which it first installs into the cache if necessary. Without micromamba, it skips
// the test. An installation that fails although micromamba is present fails the test.
func Path(t testing.TB, name string) string {
	t.Helper()
	var messages bytes.Buffer
	cmd := exec.Command(filepath.Join(Root(t), "tools", "build"), "--prebuilt", name)
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if path := strings.TrimSpace(string(out)); err == nil && path != "" {
		return path
	}
	if _, missing := exec.LookPath("micromamba"); err == nil && missing != nil {
		t.Skipf("SKIPPED, NOTHING WAS PROVEN: %s comes from conda-forge, and micromamba is not in PATH", name)
	}
	t.Fatalf("install %s: %v\n%s", name, err, &messages)
	return ""
}

// Build compiles a tool from its source, unless it is in the cache, and returns its path.
func Build(t testing.TB, name string) string {
	t.Helper()
	build := filepath.Join(Root(t), "tools", "build")
	if out, err := exec.Command(build, name).CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", name, err, out)
	}
	path, err := exec.Command(build, "--path", name).Output()
	must.NoError(t, err)
	return strings.TrimSpace(string(path))
}

// DependOnTree makes go test repeat the package's tests after a change of any source or page. Its cache sees the variables and
// the files that a test reads, but not what another program reads, such as the compiler. `make test` puts a digest of
// the working tree into this variable.
func DependOnTree() { _ = os.Getenv("STRONGROOM_TEST_TREE") }

// Root returns the top directory of the repository, which contains the test's working directory.
func Root(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "tools", "conda-packages")); err == nil {
			return dir
		}
	}
	t.Fatal("the working directory is not in the repository")
	return ""
}
