//go:build boot

package boot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// workDir holds what the tests of this package bake; the images go with it.
var workDir string

func TestMain(m *testing.M) {
	os.Exit(func() int {
		var err error
		if workDir, err = os.MkdirTemp("", "strongroom-boot-"); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		defer os.RemoveAll(workDir)
		return m.Run()
	}())
}

// finished is the image under test: the one in $STRONGROOM_IMAGE (as `make image` leaves it),
// or one baked now.
func finished(t testing.TB) (dir string, manifest *image.Result) {
	t.Helper()
	dir = os.Getenv("STRONGROOM_IMAGE")
	if dir == "" {
		if err := plain(); err != nil {
			t.Fatal(err)
		}
		dir = filepath.Join(workDir, "plain")
	}
	manifest, err := imagelab.ReadManifest(filepath.Join(dir, image.ManifestName))
	if err != nil {
		t.Fatal(err)
	}
	return dir, manifest
}

var plain = sync.OnceValue(func() error {
	plugin, err := tool(os.Environ(), "vault-plugin-example")
	if err != nil {
		return err
	}
	return bake(context.Background(), recipe{name: "plain", plugin: plugin, formats: []string{image.FormatRaw, image.FormatNetboot}})
})

// withChosenServer returns an image with the server that `make test SERVER=…` selects.
func withChosenServer(t testing.TB) (dir string) {
	t.Helper()
	if servertest.Variable() == servertest.Vault || os.Getenv("STRONGROOM_IMAGE") != "" {
		dir, _ = finished(t)
		return dir
	}
	chosen := recipe{name: "chosen", server: servertest.Product().ID, serverProgram: servertest.Program(t)}
	must.NoError(t, bake(t.Context(), chosen))
	return filepath.Join(workDir, chosen.name)
}

// variant bakes an image that is as it should be but for some files. It is sealed like any
// other: what the node finds was there when its verity tree was made.
func variant(t testing.TB, name string, drift ...overlay.Fragment) (disk string) {
	t.Helper()
	if err := bake(t.Context(), recipe{name: name, drift: drift}); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(workDir, name, "disk.raw")
}

// One bake at a time: it wants every core and a file system in memory.
var baking sync.Mutex

// recipe is what makes one image of these tests another than the plain one.
type recipe struct {
	name          string
	version       string            // default one of the name
	server        string            // default vault
	serverProgram string            // default the server that `make image` takes
	platform      string            // default vm
	distribution  string            // default debian/trixie
	architecture  string            // default amd64
	parameters    map[string]string // of the profile
	drift         []overlay.Fragment
	unsigned      bool          // the baseline has no signature
	plugin        string        // a build of the example plugin
	packages      []string      // of the distribution, beside those of every image
	controls      string        // a file of site controls
	waivers       string        // a file of waivers
	formats       []string      // default raw
	netboot       image.Netboot // default: the disk "data" holds the node's data
	blockSize     int64         // default 512
	slotSize      int64         // default: one slot
	secureBoot    *secureboot.Identity
	policyKey     *measure.PolicyKey
}

func bake(ctx context.Context, r recipe) error {
	baking.Lock()
	defer baking.Unlock()
	assembly, err := assemble(r)
	if err != nil {
		return err
	}
	defer assembly.Close()
	for _, step := range []func(context.Context) error{
		assembly.BaseTree, assembly.ApplyOverlay, assembly.Finalize, assembly.LeakGate, assembly.RootFilesystem, assembly.Verity, assembly.Initrd,
		assembly.UnifiedKernel, assembly.Disk, assembly.Convert, assembly.Manifest, assembly.Publish,
	} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("cannot bake image %s: %w", r.name, err)
		}
	}
	return nil
}

// assemble begins a bake.
func assemble(r recipe) (*image.Assembly, error) {
	distribution := cmp.Or(r.distribution, "debian/trixie")
	product, err := server.Find(cmp.Or(r.server, "vault"))
	if err != nil {
		return nil, err
	}
	architecture := cmp.Or(r.architecture, image.AMD64)
	serverProgram := r.serverProgram
	if serverProgram == "" {
		if serverProgram, err = serverBinary(product, architecture); err != nil {
			return nil, err
		}
	}
	agent, err := hostcheck(architecture)
	if err != nil {
		return nil, err
	}
	programs := []image.Binary{{Source: serverProgram, Path: product.Binary}, {Source: agent, Path: "/usr/bin/hostcheck"}}
	catalogue, err := hardening.Load()
	if err != nil {
		return nil, err
	}
	if r.controls != "" {
		if catalogue, err = catalogue.With(baseline.File{Name: "site.yaml", Content: []byte(r.controls)}); err != nil {
			return nil, err
		}
	}
	parameters := maps.Clone(r.parameters)
	if parameters == nil {
		parameters = map[string]string{}
	}
	if r.slotSize != 0 {
		parameters[baseline.Slots] = baseline.TwoSlots
	}
	measured, err := image.InspectBinariesFor(architecture, programs[1:])
	if err != nil {
		return nil, err
	}
	// Not the server's: an emulated node takes half a minute for its digest.
	parameters["hostcheck_sha256"] = measured[0].SHA256
	parameters[image.LinkingParameter] = image.Linking(serverProgram)
	if r.plugin != "" {
		plugin, err := bakeExample(r.plugin, product, parameters)
		if err != nil {
			return nil, err
		}
		programs = append(programs, plugin)
	}
	compiled, err := catalogue.Compile(control.Profile{
		Server: product.ID, Platform: cmp.Or(r.platform, "vm"), Layout: "sealed", Distribution: distribution, Parameters: parameters,
	})
	if err != nil {
		return nil, err
	}
	if r.waivers != "" {
		waivers, err := baseline.ParseWaivers("waivers.yaml", []byte(r.waivers))
		if err != nil {
			return nil, err
		}
		if err := compiled.Waive(waivers, control.Lapsed(time.Now())); err != nil {
			return nil, err
		}
	}
	formats := r.formats
	if formats == nil {
		formats = []string{image.FormatRaw}
	}
	sign, err := bakery()
	if err != nil {
		return nil, err
	}
	tree, err := compiled.Overlay()
	if err == nil && !r.unsigned {
		err = baseline.Sign(tree, sign.baseline)
	}
	if err != nil {
		return nil, err
	}
	for _, f := range r.drift {
		if err := tree.Add("the test", f); err != nil {
			return nil, err
		}
	}
	if r.netboot == (image.Netboot{}) {
		r.netboot.DataDisk = "id:virtio-data"
	}
	cache, err := image.UserCache()
	if err != nil {
		return nil, err
	}
	return image.New(image.Spec{
		ShipsLogs: parameters[baseline.LogShipping] == baseline.JournalUpload, Name: "strongroom", Version: cmp.Or(r.version, "0.0.0-"+r.name), Distribution: distribution, Architecture: architecture, Hardware: r.platform == "metal",
		Overlay: tree, Packages: r.packages, Binaries: programs, Formats: formats, Netboot: r.netboot, DataSize: 2 << 30, BlockSize: r.blockSize,
		SlotSize: r.slotSize, Profile: product.ID + "/" + compiled.Profile.Platform, Parameters: compiled.Profile.Parameters,
		SecureBoot: cmp.Or(r.secureBoot, &sign.image), PolicyKey: cmp.Or(r.policyKey, &sign.policy),
		Epoch: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), OutputDir: filepath.Join(workDir, r.name), CacheDir: filepath.Join(cache, "image"),
	}, testLog())
}

// serverBinary is the server's program as `make image` takes it. For arm64 it is built once, from the same sources.
func serverBinary(p server.Product, architecture string) (string, error) {
	if architecture != runtime.GOARCH {
		return foreignVault(architecture)
	}
	if p.ID == "openbao" {
		path := os.Getenv("OPENBAO_BINARY")
		if path == "" {
			return "", errors.New("OPENBAO_BINARY is not set")
		}
		return path, nil
	}
	if path := os.Getenv("VAULT_BINARY"); path != "" {
		return path, nil
	}
	path, err := exec.Command("../../../tools/build", "--path", "vault").Output()
	if err != nil {
		return "", fmt.Errorf("cannot tell where Vault lies: %w", err)
	}
	return strings.TrimSpace(string(path)), nil
}

// foreignVault cross-builds Vault into a cache of its own, which takes ten minutes the first time.
func foreignVault(architecture string) (string, error) {
	cache, err := image.UserCache()
	if err != nil {
		return "", err
	}
	environment := append(os.Environ(), "GOARCH="+architecture, "STRONGROOM_CACHE="+filepath.Join(cache, architecture), "PREBUILT=")
	return tool(environment, "vault")
}

// tool builds a program with tools/build, unless it is in the cache, and returns its path.
func tool(environment []string, name string) (_ string, err error) {
	var path []byte
	for _, arguments := range [][]string{{name}, {"--path", name}} {
		build := exec.Command("../../../tools/build", arguments...)
		build.Env, build.Stderr = environment, os.Stderr
		if path, err = build.Output(); err != nil {
			return "", fmt.Errorf("cannot build %s: %w", name, err)
		}
	}
	return strings.TrimSpace(string(path)), nil
}

// hostcheck is the agent as it is in the working tree.
func hostcheck(architecture string) (string, error) {
	if architecture == image.ARM64 {
		return hostcheckARM64()
	}
	return hostcheckAMD64()
}

var (
	hostcheckAMD64 = sync.OnceValues(func() (string, error) { return buildHostcheck(image.AMD64) })
	hostcheckARM64 = sync.OnceValues(func() (string, error) { return buildHostcheck(image.ARM64) })
)

func buildHostcheck(architecture string) (string, error) {
	tooltest.DependOnTree()
	path := filepath.Join(workDir, "hostcheck-"+architecture)
	build := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", path, "./cmd/hostcheck")
	build.Dir = "../../.."
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOARCH="+architecture)
	if output, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("cannot build hostcheck: %w: %s", err, output)
	}
	return path, nil
}

func testLog() *slog.Logger {
	level := slog.LevelInfo
	if os.Getenv("STRONGROOM_DEBUG") != "" {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level}))
}

func vaultProduct(t testing.TB) server.Product {
	t.Helper()
	product, err := server.Find("vault")
	if err != nil {
		t.Fatal(err)
	}
	return product
}
