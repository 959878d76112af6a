package bake

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/deploy/road"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/download"
)

// Server returns the absolute path of the template's server on this computer, after it has verified the program.
func Server(ctx context.Context, r *road.Run) (path string, err error) {
	if runtime.GOOS != "linux" {
		return "", hints.NeedsLinux("running the image's server")
	}
	c, err := readRecipe(r.Dir)
	if err != nil {
		return "", err
	}
	return c.verifiedServer(ctx, r)
}

func (c *recipe) verifiedServer(ctx context.Context, r *road.Run) (path string, err error) {
	server, _, err := c.fetchServer(ctx, r, c.server.pinned, runtime.GOARCH)
	if err != nil {
		return "", err
	}
	if _, err := image.InspectBinariesFor(runtime.GOARCH, []image.Binary{server}); err != nil {
		return "", fmt.Errorf("the server in %s: %w", c.server.pin.NameRange.Filename, err)
	}
	return filepath.Abs(server.Source)
}

// fetchServer returns the program that a value of the pin selects, with the digest that it must have, and the value that
// selects only this program.
func (c *recipe) fetchServer(ctx context.Context, r *road.Run, pinned, architecture string) (_ image.Binary, exact string, _ error) {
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
		problem, _ := hints.Split(err.Error())
		return image.Binary{}, "", hints.With(errors.New("get the server: "+problem),
			"check the version in "+c.server.pin.NameRange.Filename+", or set a mirror there; a mirror without index.json needs an exact version")
	}
	return image.Binary{Source: found.Path, Path: c.server.product.Binary, SHA256: found.SHA256}, found.Version, nil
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
