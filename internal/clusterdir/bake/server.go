package bake

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/download"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// Server returns the absolute path of the template's server on this computer, after it has verified the program.
func Server(ctx context.Context, r *clusterdir.Run) (path string, err error) {
	if runtime.GOOS != "linux" {
		return "", hints.NeedsLinux("running the image's server")
	}
	if IsGiven(r.Dir) {
		return givenServer(ctx, r.Dir)
	}
	c, err := readRecipe(r.Dir)
	if err != nil {
		return "", err
	}
	path, err = c.verifiedServer(ctx, r)
	if err == nil || c.spec.Architecture != runtime.GOARCH {
		return path, err
	}
	if path, found := c.findProgram(ctx, r, c.lockedServer()); found {
		return path, nil
	}
	return "", err
}

func (c *recipe) verifiedServer(ctx context.Context, r *clusterdir.Run) (path string, err error) {
	server, _, err := c.fetchServer(ctx, r, c.server.pinned, runtime.GOARCH)
	if err != nil {
		return "", err
	}
	if _, err := image.InspectBinariesFor(runtime.GOARCH, []image.Binary{server}); err != nil {
		return "", c.explainPrograms(err)
	}
	return filepath.Abs(server.Source)
}

// fetchServer returns the program that a value of the pin selects, with the digest that it must have, and the value that
// selects only this program.
func (c *recipe) fetchServer(ctx context.Context, r *clusterdir.Run, pinned, architecture string) (_ image.Binary, exact string, _ error) {
	if c.server.binary != "" {
		return image.Binary{Source: c.server.binary, Path: c.server.product.Binary, SHA256: pinned}, pinned, nil
	}
	request, err := c.request(pinned, architecture)
	if err != nil {
		return image.Binary{}, "", err
	}
	r.Say(fmt.Sprintf("Getting and verifying %s %s.", c.server.product.Name, pinned))
	found, err := download.Resolve(ctx, request)
	if err != nil {
		return image.Binary{}, "", c.explainDownload(err)
	}
	return image.Binary{Source: found.Path, Path: c.server.product.Binary, SHA256: found.SHA256}, found.Version, nil
}

// warnIfUntested says nothing about a constraint, which has selected no release yet, or about the digest of a local program.
func (b *baker) warnIfUntested(pin string) {
	product := b.server.product
	version := strings.TrimPrefix(pin, "v")
	if !download.IsExact(version) || release.IsTested(product.ID, version) || version == b.untested {
		return
	}
	b.untested = version
	b.run.Say(fmt.Sprintf("warning: %s %s has not been tested with this release of Strongroom, unlike %s. "+
		"Before production, try it in a lab: see imagebuild help first-lab", product.Name, version, strings.Join(release.Tested[product.ID], ", ")))
}

// explainDownload keeps the advice for a failed transfer. It replaces the other hints, which are written for Packer's data source.
func (c *recipe) explainDownload(err error) error {
	file := c.server.pin.NameRange.Filename
	if errors.As(err, new(download.TransferError)) {
		return hints.With(fmt.Errorf("get the server: %w", err), "the version and any mirror are set in "+file)
	}
	hint := "check the version in " + file + ", or set a mirror there; a mirror without index.json needs an exact version"
	return hints.With(errors.New("get the server: "+hints.Line(err)), hint)
}

// explainPrograms names the template. A colleague's computer may lack a program at the path that init was given.
func (c *recipe) explainPrograms(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		err = hints.With(err, "copy the program to that path on this computer or into PATH, or correct the path in the template")
	}
	return fmt.Errorf("%s: %w", c.server.pin.NameRange.Filename, err)
}

// request returns what the template's data source would download.
func (c *recipe) request(version, architecture string) (r download.Request, err error) {
	r = c.server.release
	r.Version = version
	r.Architecture = architecture
	r.Cache = cmp.Or(r.Cache, cacheDir(c.dir, "release"))
	if c.server.mirrorCA != "" {
		r.CACertificates, err = text.ReadFile(c.server.mirrorCA)
		if err != nil {
			return r, err
		}
	}
	if c.server.keyFile != "" {
		r.Key, err = text.ReadFile(c.server.keyFile)
	}
	return r, err
}

// serverFileDiffers notices most replacements of a local server without reading its hundreds of megabytes.
func (c *recipe) serverFileDiffers() bool {
	if c.lock == nil || c.server.binary == "" {
		return false
	}
	locked, _ := c.lock.Program(c.server.product.Binary)
	info, err := os.Stat(c.server.binary)
	return err == nil && locked.SHA256 == c.server.pinned && info.Size() != locked.Size
}
