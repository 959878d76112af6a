// Package imagetest bakes minimal bootable images, without a server or hostcheck, for tests of other packages.
package imagetest

import (
	"context"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

// Distributions returns the distributions to bake: all in `make test-slow`, and otherwise the default one.
func Distributions() []string {
	if testsuite.Slow {
		return image.Distributions()
	}
	return []string{"debian/trixie"}
}

// Spec returns the spec of a minimal image as a raw disk in a temporary directory. The result is always the same image unless the test changes the spec.
func Spec(t testing.TB) image.Spec {
	t.Helper()
	tree := new(overlay.Tree)
	for _, f := range []overlay.Fragment{
		overlay.File("/usr/lib/strongroom/cmdline.d/10-console.conf", "console=ttyS0 systemd.machine_id=firmware\n"),
		overlay.File("/etc/fstab", "tmpfs /var tmpfs mode=0755 0 0\n"),
		overlay.Symlink("/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"),
	} {
		if err := tree.Add("test", f); err != nil {
			t.Fatal(err)
		}
	}
	cache, err := image.UserCache()
	if err != nil {
		t.Fatal(err)
	}
	return image.Spec{
		Name: "trial", Version: "1", Distribution: "debian/trixie", Architecture: image.AMD64, Overlay: tree,
		Formats: []string{image.FormatRaw}, DataSize: 64 << 20, Epoch: time.Unix(1_700_000_000, 0).UTC(),
		OutputDir: filepath.Join(t.TempDir(), "out"), CacheDir: filepath.Join(cache, "image"),
	}
}

// Bake bakes an image. It requires the host tools of a bake.
func Bake(t testing.TB, spec image.Spec) image.Result {
	t.Helper()
	a, err := image.New(spec, slog.New(hints.NewTextHandler(t.Output(), nil)))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := a.Close(); err != nil {
			t.Error(err)
		}
	}()
	for _, step := range []func(context.Context) error{
		a.BaseTree, a.ApplyOverlay, a.Finalize, a.LeakGate, a.RootFilesystem, a.Verity, a.Initrd, a.UnifiedKernel, a.Disk, a.Convert, a.Manifest, a.Publish,
	} {
		if err := step(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return a.Result()
}
