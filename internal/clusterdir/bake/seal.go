package bake

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/image/download"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// checkSeal refuses an image whose server could not start in a cloud, where the modules always seal with the cloud's key.
func (b *baker) checkSeal(ctx context.Context) error {
	isSeal := func(p pluginSource) bool { return p.Type == plugins.KMS }
	mayNeedPlugin := b.server.product.ID == release.SealPlugins.Product && b.isForCloud()
	if !mayNeedPlugin || slices.ContainsFunc(b.plugins, isSeal) {
		return nil
	}
	version, err := b.serverRelease(ctx)
	if err != nil || !release.SealPlugins.In(version) {
		return err
	}
	return hints.With(fmt.Errorf("OpenBao %s has the cloud's seal as a plugin, which the image lacks", version),
		"add a plugin block with sha256 to "+b.dir.Path(TemplateFile)+" (see imagebuild help seal-plugins)")
}

// serverRelease returns the version that a bake would take. It is zero for a local program that does not say.
func (c *recipe) serverRelease(ctx context.Context) (release.Version, error) {
	if c.server.binary != "" {
		version, _ := release.OfProgram(c.server.binary)
		return version, nil
	}
	if version, isExact := release.Parse(c.server.version()); isExact {
		return version, nil
	}
	request, err := c.request(c.server.pinned, c.spec.Architecture)
	if err != nil {
		return release.Version{}, err
	}
	newest, err := download.Newest(ctx, request)
	version, _ := release.Parse(newest)
	return version, err
}
