package configure

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// serverVersion returns the version of OpenBao in the image, and warns if the settings of node.hcl may differ in it. None depends on Vault's.
func (r *run) serverVersion(ctx context.Context) release.Version {
	if r.opts.Server.ID != "openbao" {
		return release.Version{}
	}
	version := r.opts.Release
	if version == nil {
		version = release.OfProgram
	}
	v, err := version(filepath.Join(r.opts.Root, r.opts.Server.Binary))
	if v == (release.Version{}) {
		r.opts.Log.WarnContext(ctx, "cannot tell the version of OpenBao: assuming that it has all settings of node.hcl", "error", err)
		return v
	}
	if covered, until := release.Covered(r.opts.Server.ID, v); !covered {
		r.opts.Log.WarnContext(ctx, fmt.Sprintf("%s %s is newer than this hostcheck knows: check its release notes for changed settings", r.opts.Server.Name, v), "known_until", until)
	}
	return v
}

// findSealPlugins fills in the digests of the seals that are plugins.
func (r *run) findSealPlugins(ctx context.Context) (err error) {
	for _, seal := range r.config.Seal.All() {
		if seal.Plugin != "" {
			continue // the baseline lists it
		}
		var missing error
		seal.Plugin, missing = r.sealPlugin(ctx, seal.Type, r.version)
		err = errors.Join(err, missing)
	}
	return err
}

// sealPlugin returns the SHA-256 of the seal's plugin in the image; empty: the server has the seal built in.
func (r *run) sealPlugin(ctx context.Context, seal string, v release.Version) (string, error) {
	if r.opts.Server.ID != "openbao" || !slices.Contains(validate.PluginSeals, seal) {
		return "", nil
	}
	path := plugins.Directory(r.opts.Server) + "/" + seal
	f, err := os.Open(filepath.Join(r.opts.Root, path))
	switch {
	case errors.Is(err, fs.ErrNotExist) && release.SealPlugins.In(v):
		return "", hints.With(fmt.Errorf("OpenBao %s has the seal %s as a plugin, which is not in the image", v, seal), "bake the plugin as "+path+" with a plugin block of the type kms, or use the seal transit or static")
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("cannot read the seal's plugin: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err == nil && info.Mode()&0o005 != 0o005 {
		return "", hints.With(fmt.Errorf("OpenBao's account cannot read and run the seal's plugin %s: its mode is %#o", path, info.Mode().Perm()), "bake it with the mode 0755")
	}
	sum, _, digestErr := digest.Of(ctx, f)
	if err := errors.Join(err, digestErr); err != nil {
		return "", fmt.Errorf("cannot read the seal's plugin: %s: %w", path, err)
	}
	return sum, nil
}
