//go:build boot && slow

package stockdebian

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/vmlimit"
)

// imageOf bakes a release of Debian with further packages.
func imageOf(t *testing.T, suite string, further ...string) *Image {
	t.Helper()
	baked, err := Bake(t.Context(), suite, t.TempDir(), must.Get(image.UserCache()), slog.Default(), further...)
	must.NoError(t, err)
	return baked
}

// start boots a machine that ends with the test.
func start(t *testing.T, image *Image, prepare string, extra ...*qemu.Disk) *Machine {
	t.Helper()
	segment, err := network.New(slog.Default())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { segment.Close() })
	dir := t.TempDir()
	release, err := vmlimit.Acquire(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	began := time.Now()
	m, err := Start(t.Context(), Config{Image: image, Network: segment, Dir: dir, Extra: extra, Prepare: prepare, Log: slog.Default()})
	if err != nil {
		logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
		for _, log := range logs {
			text, _ := os.ReadFile(log)
			t.Logf("%s:\n%s", log, text)
		}
		t.Fatal(err)
	}
	t.Cleanup(func() { m.Close() })
	t.Logf("SSH after %.0f s", time.Since(began).Seconds())
	return m
}

// want runs a command and fails the test unless its output has the text.
func want(t *testing.T, m *Machine, command, text string) {
	t.Helper()
	output, err := m.Run(t.Context(), command, "")
	if err != nil || !strings.Contains(output, text) {
		t.Errorf("%s: %q, %v; want %q", command, output, err, text)
	}
}
