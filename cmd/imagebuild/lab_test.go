package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/operate/isolation"
)

// Tests start the test program again under the name imagebuild.
func TestMain(m *testing.M) {
	if status, isKeeper := isolation.RunIfKeeper(); isKeeper {
		os.Exit(status)
	}
	if os.Args[0] == "imagebuild" {
		os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// A lab without an image ends before anything runs, says why, and leaves nothing.
func TestLabUpWithoutImage(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "lab")
	code, stdout, stderr := cli("lab", "up", "--state", dir, "--image", "/nowhere")
	if code != 1 || stdout != "" || !strings.Contains(stderr, "no image at /nowhere\n  hint: bake it with `packer build`, or name the output directory of a bake with --image") {
		t.Errorf("exit status %d, stdout %q, stderr %q", code, stdout, stderr)
	}
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("%s is left behind: %v", dir, err)
	}
}
