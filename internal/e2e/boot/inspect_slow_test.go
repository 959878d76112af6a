//go:build boot && slow

package boot

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/inspect"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// requireInspected requires that an inspection finds no fault, and has passed certain checks.
func requireInspected(t *testing.T, path string, ids ...string) {
	t.Helper()
	found, err := inspect.Inspect(t.Context(), path, inspect.Options{})
	must.NoError(t, err)
	passed := map[string]bool{}
	for _, c := range found.Checks {
		passed[c.ID] = c.Verdict == inspect.Pass
		if c.Verdict == inspect.Fail {
			t.Errorf("inspect %s: %+v", path, c)
		}
	}
	for _, id := range ids {
		if !passed[id] {
			t.Errorf("inspect has not passed the check %s", id)
		}
	}
}

// requireInspectableInstaller checks that an inspection finds the image beside its installer, and accepts no other one.
func requireInspectableInstaller(t *testing.T, dir string) {
	tree, err := inspect.OpenTree(t.Context(), filepath.Join(dir, image.FormatNetboot))
	must.NoError(t, err)
	defer tree.Close()
	if _, err := fs.Stat(tree, "usr/bin/vault"); err != nil {
		t.Errorf("an inspection of the bundle does not find the image that it installs: %v", err)
	}

	elsewhere := t.TempDir()
	program := filepath.Join(elsewhere, "installer.efi")
	must.NoError(t, os.Symlink(installerOf(t, dir), program))
	for _, want := range []string{"is not beside it", "the installer wants"} {
		if _, err := inspect.OpenTree(t.Context(), program); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
		must.NoError(t, os.WriteFile(filepath.Join(elsewhere, bundleOf(t, dir).File(netboot.Disk).Name), []byte("another"), 0o600))
	}
}
