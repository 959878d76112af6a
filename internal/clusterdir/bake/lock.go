package bake

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/agentbinary"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/vault/release"
)

const (
	hostcheckPath = "/usr/bin/hostcheck"
	ownHostcheck  = "the hostcheck of this imagebuild"
)

// packagesAreLocked reports whether the lock was resolved for the packages that the template and this builder request.
func (c *recipe) packagesAreLocked() bool {
	if c.lock == nil {
		return false
	}
	wanted := image.RequestedBy(c.spec)
	sameSystem := c.lock.Distribution == c.spec.Distribution && c.lock.Architecture == c.spec.Architecture
	return sameSystem && slices.Equal(c.lock.Requested.Builder, wanted.Builder) && slices.Equal(c.lock.Requested.Template, wanted.Template)
}

// relock writes the lock, and pins the server in the template. It keeps the locked packages if it can.
func (b *baker) relock(ctx context.Context) error {
	server, pinned, err := b.fetchServer(ctx, b.run, cmp.Or(b.fixes.server, b.server.pinned), b.spec.Architecture)
	if err != nil {
		return err
	}
	if !b.run.Options.Update { // An update has warned already.
		b.warnIfUnsupported(pinned, "")
	}
	b.warnIfUntested(pinned)
	next, err := b.packages(ctx)
	if err != nil {
		return err
	}
	if err := b.addPrograms(ctx, &next, server); err != nil {
		return err
	}
	now, err := b.reread(b.image.Inputs)
	if err != nil {
		return err
	}
	var files atomicfile.Group
	defer files.Abort()
	if pinned != now.server.pinned {
		if err := now.rewrite(now.server.pin, pinned, &files); err != nil {
			return err
		}
	}
	if err := files.WriteFile(b.dir.Path(LockFile), next.Bytes(), 0o644); err != nil {
		return err
	}
	return files.Commit()
}

// addPrograms completes a lock with what this computer would put into an image.
func (b *baker) addPrograms(ctx context.Context, f *lock.File, server image.Binary) (err error) {
	f.Programs, err = b.programs(server)
	if err != nil {
		return err
	}
	f.Builder, err = b.ownVersion(ctx)
	return err
}

func (b *baker) packages(ctx context.Context) (lock.File, error) {
	switch {
	case b.fixes.packages != nil:
		return *b.fixes.packages, nil
	case b.packagesAreLocked():
		return *b.lock, nil
	}
	return b.resolve(ctx)
}

// resolveArchive is replaced by tests.
var resolveArchive = image.Resolve

// resolve returns a lock with the archive's current packages, and without programs.
func (b *baker) resolve(ctx context.Context) (lock.File, error) {
	if runtime.GOOS != "linux" {
		return lock.File{}, hints.NeedsLinux("reading Debian's archive")
	}
	b.run.Say("Reading Debian's archive.")
	spec := b.spec
	if b.lock != nil {
		spec.Epoch = time.Unix(b.lock.Epoch, 0)
	}
	fresh, err := resolveArchive(ctx, spec, slog.New(slog.DiscardHandler))
	if err != nil {
		return lock.File{}, fmt.Errorf("resolve the packages of %s: %w", b.dir.Path(clusterdir.TemplateDir), err)
	}
	for _, warning := range image.ArchiveWarnings(fresh, spec, true, time.Now()) {
		b.run.Say("warning: " + warning)
	}
	if b.lock == nil || b.lock.Distribution != fresh.Distribution {
		return fresh, nil
	}
	for _, change := range lock.Diff(*b.lock, fresh) {
		isRequested := slices.Contains(spec.Packages, change.Name+"="+change.New)
		if change.Kind == lock.Downgraded && !isRequested {
			return lock.File{}, hints.With(
				fmt.Errorf("the archive offers %s %s, which is older than the locked %s", change.Name, change.New, change.Old),
				"use a mirror that is up to date and has security updates; to take older packages, remove "+b.dir.Path(LockFile))
		}
	}
	return fresh, nil
}

// programs reads the programs of the image. It leaves out a server that has no source yet.
func (b *baker) programs(server image.Binary) ([]lock.Program, error) {
	hostcheck, err := b.findHostcheck(b.run)
	if err != nil {
		return nil, err
	}
	binaries := []image.Binary{{Source: hostcheck, Path: hostcheckPath}}
	if server.Source != "" {
		server.Path = b.server.product.Binary
		binaries = append(binaries, server)
	}
	for _, p := range b.plugins {
		binaries = append(binaries, image.Binary{Source: p.binary, Path: p.Path(b.server.product), SHA256: p.SHA256})
	}
	for i, program := range binaries {
		binaries[i].Source = cmp.Or(b.moved[program.Source], program.Source)
	}
	found, err := image.InspectBinariesFor(b.spec.Architecture, binaries)
	if err != nil {
		return nil, b.explainPrograms(err)
	}
	var programs []lock.Program
	for _, f := range found {
		if p := (lock.Program{Path: f.Path, SHA256: f.SHA256, Size: f.Size}); !slices.Contains(programs, p) {
			programs = append(programs, p)
		}
	}
	return programs, nil
}

func (c *recipe) findHostcheck(r *clusterdir.Run) (string, error) {
	if c.hostcheck != "" {
		return filepath.Abs(c.hostcheck)
	}
	path, err := agentbinary.Find(r.Program, c.spec.Architecture, cacheDir(c.dir, "hostcheck"))
	if err != nil {
		return "", hints.With(err, "install a release, or build both programs with make build")
	}
	return filepath.Abs(path)
}

// hostcheckDiffers reports whether a bake would install another hostcheck than the locked one. The checks report a
// hostcheck that cannot be read.
func (b *baker) hostcheckDiffers() bool {
	if b.lock == nil {
		return false
	}
	path, err := b.findHostcheck(b.run)
	if err != nil {
		return false
	}
	own, err := programDigest(b.spec.Architecture, path)
	locked, _ := b.lock.Program(hostcheckPath)
	return err == nil && own != locked.SHA256
}

// checkNotOlder keeps a computer with an old imagebuild from taking the nodes back to its release.
func (b *baker) checkNotOlder(ctx context.Context) error {
	if b.lock == nil {
		return nil
	}
	version, err := b.ownVersion(ctx)
	if err != nil {
		return err
	}
	own, _ := release.Parse(version)
	if locked, known := release.Parse(b.lock.Builder); known && own.Before(locked) {
		return hints.With(fmt.Errorf("this is imagebuild %s, and the last image was baked by the newer %s", version, b.lock.Builder),
			`install that release or a later one; to go back instead, remove the line "builder" from `+b.dir.Path(LockFile))
	}
	return nil
}

// ownVersion returns the version of the program that becomes Packer's plugin.
func (b *baker) ownVersion(ctx context.Context) (string, error) {
	var printed strings.Builder
	err := b.run.Execute(ctx, clusterdir.Command{Arguments: []string{"version"}, Result: &printed})
	return strings.TrimSpace(strings.TrimPrefix(printed.String(), "imagebuild")), err
}
