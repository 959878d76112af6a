package image

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/netboot"
)

// Assembly is one bake in progress. Call each step once, in this order: BaseTree, ApplyOverlay, any number of Command,
// Upload and Download, Finalize, Inspect, RootFilesystem, Verity, Initrd, UnifiedKernel, Disk, Convert, Manifest,
// Publish. Call LeakGate at any point between Finalize and Manifest. The later it is called, the less it has to wait,
// because RootFilesystem starts the scan in the background. Call Close in any case.
type Assembly struct {
	spec    Spec
	log     *slog.Logger
	box     *sandbox
	cache   cache
	lock    *lock.File  // packages to install; nil until the archive was queried
	newLock bool        // resolved by this bake, not read from LockFile
	initrd  background  // generates the initrd from BaseTree to Initrd
	draft   background  // builds the draft of the unified kernel image from Finalize to UnifiedKernel
	digests diskDigests // computed from Disk to Manifest
	scan    background  // looks for leaks from RootFilesystem to LeakGate
	result  Result
	running sync.Mutex // steps do not overlap
	done    string     // last completed step, other than the leak gate
	gate    gateState
	kernel  kernelFiles
	kernels []measure.Kernel // measurements of the unified kernel images
	loader  *measure.Loader  // nil for an image with one slot
	disk    diskPlan
	staging *staging
	sboms   map[string][]byte // by file name
	signer  *netboot.Signer   // of the netboot bundle; nil for none
	netboot uki               // of the netboot bundle
}

// New validates the spec, the host's tools and the binaries, and opens the sandbox of the bake. It logs each step at level Info, and the
// output of tools at level Debug.
func New(spec Spec, log *slog.Logger) (*Assembly, error) {
	if errs := Validate(spec); len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	var err error
	for _, dir := range []*string{&spec.OutputDir, &spec.CacheDir, &spec.LockFile} {
		if *dir == "" {
			continue // no lock file
		}
		if *dir, err = filepath.Abs(*dir); err != nil {
			return nil, fmt.Errorf("cannot resolve %s: %w", *dir, err)
		}
	}
	if err := checkOutput(spec); err != nil {
		return nil, err
	}
	if err := checkWritable(spec); err != nil {
		return nil, err
	}
	if err := requireTools(spec); err != nil {
		return nil, err
	}
	baked, err := plugins.Of(spec.Parameters)
	if err != nil {
		return nil, err
	}
	binaries, err := InspectBinariesFor(spec.Architecture, spec.Binaries)
	if err != nil {
		return nil, err
	}
	locked, err := readLock(spec, binaries)
	if err != nil {
		return nil, err
	}
	if locked != nil {
		spec.Epoch = time.Unix(locked.Epoch, 0).UTC()
	}
	digest, err := spec.Overlay.Digest()
	if err != nil {
		return nil, err
	}
	var signer *netboot.Signer
	if spec.Netboot.KeyFile != "" && slices.Contains(spec.Formats, FormatNetboot) {
		if signer, err = netboot.ReadSigner(spec.Netboot.KeyFile, spec.Netboot.CertificateFile); err != nil {
			return nil, fmt.Errorf("cannot sign the netboot bundle: %w", err)
		}
	}
	if err := os.MkdirAll(spec.CacheDir, 0o755); err != nil {
		return nil, fmt.Errorf("cannot create the cache directory: %w", err)
	}
	a := &Assembly{spec: spec, log: log, cache: cache{dir: spec.CacheDir}, lock: locked, signer: signer}
	a.result = Result{
		Name: spec.Name, Version: spec.Version, Distribution: spec.Distribution, Architecture: spec.Architecture, Snapshot: spec.Snapshot,
		Profile: spec.Profile, Parameters: spec.Parameters, Overlay: digest, Binaries: binaries, Plugins: baked,
		FeatureLevel: feature.Current,
	}
	a.cache.sweep()
	host, _ := os.Hostname()
	me := writer{Image: spec.Name + " " + spec.Version, Process: os.Getpid(), Host: host, Started: time.Now()}
	if a.staging, err = openStaging(spec.OutputDir, me, spec.Replace, log); err != nil {
		return nil, err
	}
	// Again: another bake may have ended just before this one had the lock.
	if err := checkOutput(spec); err != nil {
		return nil, errors.Join(err, a.staging.close())
	}
	if a.box, err = openSandbox(spec.CacheDir, workRoom(spec), log); err != nil {
		return nil, errors.Join(err, a.staging.close())
	}
	if err := a.requireEmulation(context.Background()); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	return a, nil
}

func checkOutput(spec Spec) error {
	if _, err := os.Lstat(spec.OutputDir); err == nil && !spec.Replace {
		return hints.With(fmt.Errorf("output directory %s already exists", spec.OutputDir), "remove it, or bake with -force to replace it")
	}
	return nil
}

// checkWritable returns an error if a file that the bake writes cannot be written. The artifacts come at its end, after downloads and minutes of work.
func checkWritable(spec Spec) error {
	errs := []error{atomicfile.CheckBeside(spec.OutputDir), atomicfile.CheckDirectory(spec.CacheDir)}
	if _, err := os.Lstat(spec.LockFile); spec.LockFile != "" && err != nil {
		errs = append(errs, atomicfile.CheckWritable(spec.LockFile))
	}
	return errors.Join(errs...)
}

// Epoch is the modification time of every file in the image: that of the lock, or else of the spec.
func (a *Assembly) Epoch() time.Time { return a.spec.Epoch }

// Result describes the artifacts so far; it is complete after Publish.
func (a *Assembly) Result() Result { return a.result }

// Close terminates all processes of the bake and frees its memory. It may be called at any time and more than once, and keeps published
// artifacts.
func (a *Assembly) Close() error {
	a.digests.stop()
	a.scan.stop()
	a.draft.stop()
	a.initrd.stop()
	return errors.Join(a.box.close(), a.staging.close())
}

// Abandon ends a bake that is not closed, so that its artifacts stay for a look at them. The next bake to the output directory removes them.
func (a *Assembly) Abandon() error { return a.staging.abandon() }

// step runs one step in order, measures its time, and adds its name to an error.
func (a *Assembly) step(ctx context.Context, name, after string, run func(ctx context.Context) error) error {
	a.running.Lock()
	defer a.running.Unlock()
	if err := a.checkOrder(name, after); err != nil {
		return err
	}
	if name == stepLeakGate {
		a.gate = gateFailed // until it returns without an error
	}
	start := time.Now()
	if err := run(ctx); err != nil {
		if ctx.Err() != nil {
			return fmt.Errorf("%s: %w", name, context.Cause(ctx))
		}
		return fmt.Errorf("%s: %w", name, a.explainNoSpace(err))
	}
	took := time.Since(start)
	if name == stepLeakGate {
		a.gate = gatePassed
	} else {
		a.done = name
	}
	a.result.Steps = append(a.result.Steps, StepTime{name, took})
	a.log.InfoContext(ctx, name, "seconds", fmt.Sprintf("%.2f", took.Seconds()))
	return nil
}

// gateState is the result of the leak gate, which is the one step without a fixed place.
type gateState int

const (
	gatePending gateState = iota
	gateFailed
	gatePassed
)

// checkOrder ensures that each step follows its predecessor, and that no artifact leaves the sandbox before the leak
// gate has passed.
func (a *Assembly) checkOrder(name, after string) error {
	ran := slices.ContainsFunc(a.result.Steps, func(s StepTime) bool { return s.Step == after })
	switch {
	// The gate may be retried only while the tree is not packed: a root file system would keep a secret that somebody
	// has removed from the tree since.
	case a.gate == gateFailed && (name != stepLeakGate || a.done != after):
		return hints.With(fmt.Errorf("cannot run step %q: the leak gate has failed", name), "remove the cause and bake again")
	case name == stepLeakGate && ran && a.gate != gatePassed:
		return nil
	case name == stepLeakGate || a.done != after:
		return fmt.Errorf("cannot run step %q after %q: it follows %q", name, a.done, after)
	case name == stepManifest && a.gate != gatePassed:
		return fmt.Errorf("cannot run step %q before %q", name, stepLeakGate)
	}
	return nil
}
