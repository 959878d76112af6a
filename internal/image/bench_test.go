//go:build bake

package image_test

import (
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// The bake of `make image`: the whole catalogue, Vault, hostcheck, raw and qcow2 published.
func benchmarkSpec(b *testing.B, cache string) image.Spec {
	b.Helper()
	vault := os.Getenv(servertest.Vault)
	if vault == "" {
		b.Fatal("VAULT_BINARY is not set; run `make bench`")
	}
	catalogue, err := hardening.Load()
	must.NoError(b, err)
	baseline, err := catalogue.Compile(control.Profile{Server: "vault", Platform: "vm", Layout: "sealed", Distribution: "debian/trixie"})
	must.NoError(b, err)
	tree, err := baseline.Overlay()
	must.NoError(b, err)
	hostcheck, err := filepath.Abs("../../bin/hostcheck")
	must.NoError(b, err)
	return image.Spec{
		Name: "strongroom", Version: "0.0.1", Distribution: "debian/trixie", Architecture: image.AMD64, Overlay: tree,
		Binaries:  []image.Binary{{Source: vault, Path: "/usr/bin/vault"}, {Source: hostcheck, Path: "/usr/bin/hostcheck"}},
		Formats:   []string{image.FormatRaw, image.FormatQCOW2},
		DataSize:  2 << 30,
		Epoch:     time.Unix(1735689600, 0),
		OutputDir: filepath.Join(b.TempDir(), "image"), Replace: true, CacheDir: cache,
		Profile: "vault/vm", Parameters: baseline.Profile.Parameters,
	}
}

// bakeOnce logs the seconds of each step.
func bakeOnce(b *testing.B, spec image.Spec) image.Result {
	b.Helper()
	a, err := image.New(spec, slog.New(slog.NewTextHandler(io.Discard, nil)))
	must.NoError(b, err)
	defer a.Close()
	ctx := b.Context()
	must.NoError(b, a.BaseTree(ctx))
	must.NoError(b, a.ApplyOverlay(ctx))
	must.NoError(b, a.Finalize(ctx))
	must.NoError(b, a.RootFilesystem(ctx))
	must.NoError(b, a.Verity(ctx))
	must.NoError(b, a.Initrd(ctx))
	must.NoError(b, a.UnifiedKernel(ctx))
	must.NoError(b, a.Disk(ctx))
	must.NoError(b, a.Convert(ctx))
	must.NoError(b, a.LeakGate(ctx))
	must.NoError(b, a.Manifest(ctx))
	must.NoError(b, a.Publish(ctx))
	for _, s := range a.Result().Steps {
		b.Logf("%-22s %6.2f s", s.Step, s.Duration.Seconds())
	}
	return a.Result()
}

// BenchmarkBakeCold starts with an empty cache. The floor downloads and unpacks the same packages, and installs none.
func BenchmarkBakeCold(b *testing.B) {
	var ours, floor []time.Duration
	for b.Loop() {
		spec := benchmarkSpec(b, b.TempDir())
		var result image.Result
		ours = append(ours, benchtest.Time(func() { result = bakeOnce(b, spec) }))
		var names []string
		for _, p := range result.Packages {
			names = append(names, p.Name)
		}
		extract := exec.Command("mmdebstrap", "--variant=extract", "--include="+strings.Join(names, ","), "trixie", os.DevNull)
		floor = append(floor, benchtest.Time(func() {
			if out, err := extract.CombinedOutput(); err != nil {
				b.Fatalf("%v\n%s", err, out)
			}
		}))
	}
	benchtest.Report(b, benchtest.Row{What: "cold bake", Took: benchtest.Median(ours), Peer: "download and unpack the packages", PeerTook: benchtest.Median(floor), Goal: 1.8})
}
