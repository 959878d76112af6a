//go:build bake && slow

package image

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func TestFullDisk(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("a small file system to fill takes root")
	}
	dir := t.TempDir()
	bakedSmallDisk(t) // so that the cache is not what fills up
	cmd := nstest.Command(t.Context(), nstest.Mount, "sh", "-c", `mount -t tmpfs -o size=20m full "$1" && shift && "$@"; r=$?; ls -A "$0"; exit $r`,
		dir, dir, os.Args[0], "-test.run=^TestChildBake$", "-test.v")
	cmd.Env = append(os.Environ(), childVariable+"=bake", "OUTPUT_DIR="+filepath.Join(dir, "out"))
	out, err := cmd.CombinedOutput()
	if err == nil {
		t.Fatalf("a bake onto a full disk succeeded:\n%s", out)
	}
	for _, want := range []string{"no space left on device", "a bake needs about", dir + " has "} {
		if !bytes.Contains(out, []byte(want)) {
			t.Errorf("the failure does not say %q:\n%s", want, out)
		}
	}
	if bytes.HasSuffix(out, []byte("out\n")) || bytes.HasSuffix(out, []byte(".partial\n")) {
		t.Errorf("something half-written was left:\n%s", out)
	}
}

// TestLittleMemory bakes on disk, beside what a killed bake left there.
func TestLittleMemory(t *testing.T) {
	want := bakedSmallDisk(t)
	again := smallSpec(t)
	dead := filepath.Join(t.TempDir(), "cache", workPrefix+"dead")
	if err := os.MkdirAll(filepath.Join(dead, "tree"), 0o755); err != nil {
		t.Fatal(err)
	}
	a := open(t, again)
	if err := a.box.close(); err != nil {
		t.Fatal(err)
	}
	var err error
	if a.box, err = openSandbox(filepath.Dir(dead), 1<<60, a.log); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(dead); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the killed bake's directory is still there: %v", err)
	}
	if _, err := os.Stat(filepath.Join(a.box.onDisk.dir, "tmp")); err != nil {
		t.Errorf("the work directory is not on disk: %v", err)
	}
	if err := run(t, a); err != nil {
		t.Fatal(err)
	}
	if got := a.Result().Files[0]; got != want {
		t.Errorf("on disk the bake gives %v, in memory %v", got, want)
	}
	if err := a.Close(); err != nil {
		t.Error(err)
	}
	if left, _ := os.ReadDir(filepath.Dir(dead)); len(left) > 0 {
		t.Errorf("the bake left %v", left)
	}
}
