//go:build bake

package image_test

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/imagetest"
	"github.com/strongroom/strongroom/internal/image/leaks"
)

// finalized is the tree of a stock image, up to the leak gate.
func finalized(t *testing.T, distribution, vault string, allow []leaks.Allowance, plant map[string]string) *image.Assembly {
	t.Helper()
	catalogue, err := hardening.Load()
	if err != nil {
		t.Fatal(err)
	}
	baseline, err := catalogue.Compile(control.Profile{Server: "vault", Platform: "vm", Layout: "sealed", Distribution: distribution})
	if err != nil {
		t.Fatal(err)
	}
	overlay, err := baseline.Overlay()
	if err != nil {
		t.Fatal(err)
	}
	cache, err := image.UserCache()
	if err != nil {
		t.Fatal(err)
	}
	a, err := image.New(image.Spec{
		Name: "leaks", Version: "1", Distribution: distribution, Architecture: image.AMD64, Overlay: overlay, AllowedLeaks: allow,
		Binaries:  []image.Binary{{Source: vault, Path: "/usr/bin/vault"}, {Source: imagetest.Hostcheck(t), Path: "/usr/bin/hostcheck"}},
		Formats:   []string{image.FormatRaw},
		Epoch:     time.Unix(1735689600, 0),
		OutputDir: filepath.Join(t.TempDir(), "out"), CacheDir: filepath.Join(cache, "image"),
	}, slog.New(slog.NewTextHandler(io.Discard, nil)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := a.Close(); err != nil {
			t.Error(err)
		}
	})
	for _, step := range []func() error{
		func() error { return a.BaseTree(t.Context()) },
		func() error { return a.ApplyOverlay(t.Context()) },
		func() error {
			for path, text := range plant {
				if err := a.Upload(t.Context(), path, 0o600, strings.NewReader(text)); err != nil {
					return err
				}
			}
			// Of somebody else than root: not even the owner of an ordinary user's bake reads it from outside.
			return a.Command(t.Context(), "sh", "-c", "chown daemon /srv/* 2>/dev/null || true").Run()
		},
		func() error { return a.Finalize(t.Context()) },
	} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
	return a
}

// A secret that a provisioner left ends the bake before anything is made of the tree; an allowance lets it through.
func TestLeakGateHolds(t *testing.T) {
	token := "gh" + "p_" + "q7Rz0kV3nT8yW5uB2xC9eD4fG6hJ1mLpSaXi"
	plant := map[string]string{"/srv/ci.conf": "url = https://example.com\ntoken = " + token + "\n", "/etc/machine-id.bak": "none\n"}
	vault := imagetest.Hostcheck(t) // A small program stands in for the server.
	a := finalized(t, "debian/trixie", vault, nil, plant)
	err := a.LeakGate(t.Context())
	if err == nil {
		t.Fatal("the gate let a token through")
	}
	for _, want := range []string{"leak gate: ", "/srv/ci.conf:2: ", "GitHub", "(github-pat ", "remove it, revoke the secret"} {
		if !strings.Contains(hints.Render(err), want) {
			t.Errorf("error %q, want %q in it", err, want)
		}
	}
	if strings.Contains(hints.Render(err), token) || !strings.Contains(hints.Render(err), "allow_leak") {
		t.Errorf("error %q", err)
	}
	if err := a.RootFilesystem(t.Context()); err == nil || !strings.Contains(err.Error(), "cannot run step") {
		t.Errorf("the bake goes on: %v", err)
	}
	if _, err := os.Stat(a.StagingDir()); !os.IsNotExist(err) {
		t.Errorf("something was written: %v", err)
	}

	allow := []leaks.Allowance{{Path: "/srv/ci.conf", Kind: "github-pat", Reason: "a test's"}}
	if err := finalized(t, "debian/trixie", vault, allow, plant).LeakGate(t.Context()); err != nil {
		t.Errorf("with an allowance: %v", err)
	}
	unused := slices.Concat(allow, []leaks.Allowance{{Path: "/srv/ci.conf", Kind: "netrc", Reason: "a test's"}})
	if err := finalized(t, "debian/trixie", vault, unused, plant).LeakGate(t.Context()); err == nil || !strings.Contains(hints.Render(err), "allowance of netrc in /srv/ci.conf matches no finding") {
		t.Errorf("with an allowance of nothing: %v", err)
	}
}
