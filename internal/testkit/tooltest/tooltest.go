// Package tooltest gives tests the programs that tools/conda-packages pins.
package tooltest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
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
