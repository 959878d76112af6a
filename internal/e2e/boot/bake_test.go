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

// plain bakes the image with the default parameters and the example plugin, and returns its directory.
func plain(t *testing.T) string {
	return baked(t, recipe{name: "plain", plugin: tooltest.Build(t, "vault-plugin-example")})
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
	agentProgram  string            // default hostcheck of the working tree, for this host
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

// baked bakes an image, unless another test has baked one of that name, and returns its directory.
func baked(t *testing.T, r recipe) string {
	t.Helper()
	baking.Lock()
	defer baking.Unlock()
	if _, err := os.Stat(r.dir()); err == nil {
		return r.dir()
	}
	assembly := assemble(t, r)
	defer assembly.Close()
	for _, step := range []func(context.Context) error{
		assembly.BaseTree, assembly.ApplyOverlay, assembly.Finalize, assembly.LeakGate, assembly.RootFilesystem, assembly.Verity, assembly.Initrd,
		assembly.UnifiedKernel, assembly.Disk, assembly.Convert, assembly.Manifest, assembly.Publish,
	} {
		if err := step(t.Context()); err != nil {
			t.Fatalf("bake the image %s: %v", r.name, err)
		}
	}
	return r.dir()
}

// assemble begins a bake.
func assemble(t *testing.T, r recipe) *image.Assembly {
	t.Helper()
	distribution := cmp.Or(r.distribution, "debian/trixie")
	product := must.Get(server.Find(cmp.Or(r.server, "vault")))
	architecture := cmp.Or(r.architecture, image.AMD64)
	serverProgram := r.serverProgram
	if serverProgram == "" {
		serverProgram = servertest.Binary(t, servertest.Products[product.ID])
	}
	agent := cmp.Or(r.agentProgram, tooltest.Program(t, "hostcheck"))
	programs := []image.Binary{{Source: serverProgram, Path: product.Binary}, {Source: agent, Path: "/usr/bin/hostcheck"}}
	catalogue := must.Get(hardening.Load())
	if r.controls != "" {
		catalogue = must.Get(catalogue.With(baseline.File{Name: "site.yaml", Content: []byte(r.controls)}))
	}
	parameters := map[string]string{}
	maps.Copy(parameters, r.parameters)
	if r.slotSize != 0 {
		parameters[baseline.Slots] = baseline.TwoSlots
	}
	// Not the server's: an emulated node takes half a minute for its digest.
	parameters["hostcheck_sha256"] = must.Get(image.InspectBinariesFor(architecture, programs[1:]))[0].SHA256
	parameters[image.LinkingParameter] = image.Linking(serverProgram)
	if r.plugin != "" {
		programs = append(programs, must.Get(bakeExample(r.plugin, product, parameters)))
	}
	compiled := must.Get(catalogue.Compile(control.Profile{
		Server: product.ID, Platform: cmp.Or(r.platform, "vm"), Layout: "sealed", Distribution: distribution, Parameters: parameters,
	}))
	if r.waivers != "" {
		waivers := must.Get(baseline.ParseWaivers("waivers.yaml", []byte(r.waivers)))
		must.NoError(t, compiled.Waive(waivers, control.Lapsed(time.Now())))
	}
	formats := r.formats
	if formats == nil {
		formats = []string{image.FormatRaw}
	}
	sign := must.Get(bakery())
	tree := must.Get(compiled.Overlay())
	if !r.unsigned {
		must.NoError(t, baseline.Sign(tree, sign.baseline))
	}
	for _, f := range r.drift {
		must.NoError(t, tree.Add("the test", f))
	}
	if r.netboot == (image.Netboot{}) {
		r.netboot.DataDisk = "id:virtio-data"
	}
	assembly, err := image.New(image.Spec{
		ShipsLogs: parameters[baseline.LogShipping] == baseline.JournalUpload, Name: "strongroom", Version: cmp.Or(r.version, "0.0.0-"+r.name), Distribution: distribution, Architecture: architecture, Hardware: r.platform == "metal",
		Overlay: tree, Packages: r.packages, Binaries: programs, Formats: formats, Netboot: r.netboot, DataSize: 2 << 30, BlockSize: r.blockSize,
		SlotSize: r.slotSize, Profile: product.ID + "/" + compiled.Profile.Platform, Parameters: compiled.Profile.Parameters,
		SecureBoot: cmp.Or(r.secureBoot, &sign.image), PolicyKey: &sign.policy,
		Epoch: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), OutputDir: r.dir(), CacheDir: filepath.Join(must.Get(image.UserCache()), "image"),
	}, testLog())
	must.NoError(t, err)
	return assembly
}

func vaultProduct() server.Product { return must.Get(server.Find("vault")) }
