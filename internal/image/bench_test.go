//go:build bake

package image_test

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/disk/verity"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// The bake of `make image`: the whole catalogue, Vault, hostcheck, raw and qcow2 published.
func benchmarkSpec(b *testing.B, cache string) image.Spec {
	return benchmarkSpecOf(b, cache, "vm", nil)
}

func benchmarkSpecOf(b *testing.B, cache, platform string, parameters map[string]string) image.Spec {
	b.Helper()
	vault := os.Getenv(servertest.Vault)
	if vault == "" {
		b.Fatal("VAULT_BINARY is not set; run `make bench`")
	}
	catalogue, err := hardening.Load()
	must.NoError(b, err)
	baseline, err := catalogue.Compile(control.Profile{Server: "vault", Platform: platform, Layout: "sealed",
		Distribution: "debian/trixie", Parameters: parameters})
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
		Profile: "vault/" + platform, Parameters: baseline.Profile.Parameters, Hardware: platform == "metal",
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
	benchtest.Report(b, benchtest.Row{What: "cold bake", Took: benchtest.Median(ours), Peer: "download and unpack the packages", PeerTook: benchtest.Median(floor), Goal: 1.3})
}

// verityFloor returns a function that measures veritysetup on the root file system of an image.
func verityFloor(b *testing.B, baked image.Result) func() time.Duration {
	b.Helper()
	disk, err := os.Open(filepath.Join(baked.Dir, "disk.raw"))
	must.NoError(b, err)
	defer disk.Close()
	start := func(label string) int64 {
		return baked.Partitions[slices.IndexFunc(baked.Partitions, func(p image.Partition) bool { return p.Label == label })].Start
	}
	// A slot is larger than its root.
	header := must.Get(verity.ReadSuperblock(io.NewSectionReader(disk, start("strongroom-root-verity"), 1<<20)))
	content, err := io.ReadAll(io.NewSectionReader(disk, start("strongroom-root"), header.DataSize()))
	must.NoError(b, err)
	dir, err := os.MkdirTemp("/dev/shm", "floor") // in memory, like the work directory of a bake
	must.NoError(b, err)
	b.Cleanup(func() { os.RemoveAll(dir) })
	root, tree := filepath.Join(dir, "root"), filepath.Join(dir, "tree")
	must.NoError(b, os.WriteFile(root, content, 0o600))
	return func() time.Duration {
		return benchtest.Time(func() { must.NoError(b, exec.Command("veritysetup", "format", root, tree).Run()) })
	}
}

// BenchmarkBakeWarm bakes again after a change to one file. Without the raw disk there is no digest of its gigabytes of
// zeros.
func BenchmarkBakeWarm(b *testing.B) {
	spec := benchmarkSpec(b, b.TempDir())
	rebake(b, "rebake after a change to one file", spec, spec.Formats, []string{image.FormatQCOW2})
}

// BenchmarkBakeMetal does the same with the image of a rack.
func BenchmarkBakeMetal(b *testing.B) {
	spec := benchmarkSpecOf(b, b.TempDir(), "metal", map[string]string{"slots": "2"})
	spec.SlotSize = 1 << 30
	spec.Netboot = image.Netboot{InstallDisk: "id:virtio-system", InstallURL: "https://images.example.net/"}
	rebake(b, "rebake of vault/metal with two slots", spec, []string{image.FormatQCOW2, image.FormatNetboot},
		[]string{image.FormatRaw, image.FormatNetboot})
}

// rebake measures each set of formats. The floor is the step that runs mksquashfs, and veritysetup on the same root.
func rebake(b *testing.B, what string, spec image.Spec, sets ...[]string) {
	veritysetup := verityFloor(b, bakeOnce(b, spec))
	changes := 0
	for _, formats := range sets {
		spec.Formats = formats
		b.Run(strings.Join(formats, "+"), func(b *testing.B) {
			var ours, floor []time.Duration
			for b.Loop() {
				changes++
				must.NoError(b, spec.Overlay.Add("the benchmark", overlay.File(fmt.Sprintf("/etc/change-%d", changes), "new\n")))
				var steps []image.StepTime
				ours = append(ours, benchtest.Time(func() { steps = bakeOnce(b, spec).Steps }))
				squash := slices.IndexFunc(steps, func(s image.StepTime) bool { return s.Step == "root filesystem" })
				floor = append(floor, steps[squash].Duration+veritysetup())
			}
			benchtest.Report(b, benchtest.Row{
				What: what + ", " + strings.Join(formats, " and "), Took: benchtest.Median(ours),
				Peer: "mksquashfs and veritysetup", PeerTook: benchtest.Median(floor), Goal: 3,
			})
		})
	}
}
