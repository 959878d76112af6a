//go:build bake

package container

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/image/imagetest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestMachineRefusesAnImageForMachinesAndAChangedRoot(t *testing.T) {
	spec := imagetest.Spec(t)
	must.NoError(t, spec.Overlay.Add("test", overlay.File(baseline.Path, `{"profile": {"platform": "vm"}}`)))
	image := filepath.Join(spec.OutputDir, "disk.raw")
	m := Machine(t.TempDir())
	if err := m.Create(t.Context(), image, nil); err == nil || must.Get(m.Exists()) {
		t.Fatalf("without an image: %v", err)
	}
	imagetest.Bake(t, spec)
	must.NoError(t, m.Create(t.Context(), image, nil))

	roots := NewRoots(t.TempDir())
	requireRefusal := func(reason string) {
		t.Helper()
		var console strings.Builder
		restarts, err := m.Run(t.Context(), roots, Options{Console: &console})
		if restarts || err == nil || !strings.Contains(console.String(), reason) {
			t.Errorf("the console shows %q, want %q: %v", console.String(), reason, err)
		}
	}
	requireRefusal("is for the platform vm")

	d := must.Get(m.openDisk())
	defer d.Close()
	writable := must.Get(os.OpenFile(d.Name(), os.O_WRONLY, 0))
	defer writable.Close()
	must.Get(writable.WriteAt([]byte("changed"), must.Get(d.find(gpt.TypeRoot)).Start+1<<20))
	requireRefusal("does not match its root hash")
}
