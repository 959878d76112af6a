//go:build bake

package image

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// The builder calls the leak gate late, after the scan has run beside other steps.
func TestScanInTheBackgroundStopsTheBake(t *testing.T) {
	spec := smallSpec(t)
	spec.Formats = []string{FormatRaw}
	token := "gh" + "p_" + "q7Rz0kV3nT8yW5uB2xC9eD4fG6hJ1mLpSaXi"
	if err := spec.Overlay.Add("test", overlay.File("/srv/ci.conf", "token = "+token+"\n")); err != nil {
		t.Fatal(err)
	}
	a := open(t, spec)
	for _, step := range []func(context.Context) error{
		a.BaseTree, a.ApplyOverlay, a.Finalize, a.RootFilesystem, a.Verity, a.Initrd, a.UnifiedKernel, a.Disk, a.Convert,
	} {
		if err := step(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if err := a.LeakGate(t.Context()); err == nil || !strings.Contains(hints.Render(err), "/srv/ci.conf:1: ") {
		t.Errorf("got %v, want the token's place", err)
	}
	if err := a.Manifest(t.Context()); err == nil {
		t.Error("the bake goes on")
	}
	if _, err := os.Stat(a.StagingDir()); !os.IsNotExist(err) {
		t.Errorf("something was written: %v", err)
	}
}
