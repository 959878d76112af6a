//go:build bake

package image_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/imagetest"
)

// A program whose library is missing ends the bake, but only after the provisioners: one of them may bring it.
func TestMissingLibrary(t *testing.T) {
	finalize := func(provisioner string) error {
		spec := imagetest.Spec(t)
		spec.Binaries = []image.Binary{{Source: imagetest.ProgramWithoutLibrary(t), Path: "/usr/bin/vault"}}
		a, err := image.New(spec, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		defer a.Close()
		if err := a.BaseTree(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := a.ApplyOverlay(t.Context()); err != nil {
			t.Fatal(err)
		}
		if out, err := a.Command(t.Context(), "sh", "-c", provisioner).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return a.Finalize(t.Context())
	}
	if err := finalize("true"); err == nil || !strings.Contains(hints.Render(err), "/usr/bin/vault cannot start") || !strings.Contains(hints.Render(err), imagetest.MissingLibrary) {
		t.Errorf("error %v, want the program and its library", err)
	}
	if err := finalize("cd /usr/lib/x86_64-linux-gnu && cp libc.so.6 " + imagetest.MissingLibrary); err != nil {
		t.Errorf("with the library: %v", err)
	}
}
