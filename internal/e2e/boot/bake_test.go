//go:build boot

package boot

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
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

// plain bakes the image with the default parameters and the example plugin, once for all tests, and returns its directory.
var plain = sync.OnceValues(func() (string, error) {
	plugin, err := tool(os.Environ(), "vault-plugin-example")
	if err != nil {
		return "", err
	}
	r := recipe{name: "plain", plugin: plugin}
	return r.dir(), bake(context.Background(), r)
})

// baked bakes an image, and returns its directory.
func baked(t *testing.T, r recipe) string {
	t.Helper()
	must.NoError(t, bake(t.Context(), r))
	return r.dir()
}

func manifestOf(t *testing.T, dir string) *image.Result {
	t.Helper()
	manifest, err := imagelab.ReadManifest(filepath.Join(dir, image.ManifestName))
	must.NoError(t, err)
	return manifest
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
}

// dir is where the bake puts the image.
func (r recipe) dir() string { return filepath.Join(workDir, r.name) }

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
		SecureBoot: cmp.Or(r.secureBoot, &sign.image), PolicyKey: &sign.policy,
		Epoch: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), OutputDir: r.dir(), CacheDir: filepath.Join(cache, "image"),
	}, testLog())
}
