package bake

import (
	"cmp"
	"fmt"
	"maps"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/download"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// Expected describes the image of a directory for the checks of node.hcl, also before it has been baked.
func Expected(dir clusterdir.Directory) (validate.Image, error) {
	if IsGiven(dir) {
		return expectedOfGiven(dir)
	}
	s, err := readState(dir)
	if err != nil {
		return validate.Image{}, err
	}
	baked, err := rollout.ReadBaked(dir.Path(clusterdir.ImageDir), nil)
	isDescribed := s.image.Accepts(clusterdir.Image{Version: baked.Version, RootHash: baked.Root})
	if err != nil || !isDescribed || len(baked.Parameters) == 0 {
		return s.expected()
	}
	baked.Release = cmp.Or(baked.Release, s.server.version())
	return baked.Image()
}

// InstallURL returns the install_url of the template, or "".
func InstallURL(dir clusterdir.Directory) (string, error) {
	c, err := readRecipe(dir)
	if err != nil {
		return "", err
	}
	return c.installURL, nil
}

// version returns the pinned version of a release, or "".
func (s serverSource) version() string {
	if !download.IsExact(s.pinned) {
		return ""
	}
	return s.pinned
}

// expected compiles the baseline, with the parameters that the builder derives from the programs.
func (c *recipe) expected() (validate.Image, error) {
	catalogue, err := hardening.Load()
	if err != nil {
		return validate.Image{}, err
	}
	choice := c.choice
	choice.Parameters = maps.Clone(choice.Parameters)
	var baked []plugins.Plugin
	for _, p := range c.plugins {
		baked = append(baked, p.Plugin)
	}
	choice.Parameters[plugins.Parameter] = plugins.Format(baked)
	if choice.Parameters[plugins.LibraryParameter] != "" {
		choice.Parameters[image.LinkingParameter] = image.Dynamic // The bake refuses anything else.
	}
	compiled, _, err := choice.Compile(catalogue)
	if err != nil {
		return validate.Image{}, fmt.Errorf("%s: %w", c.dir.Path(clusterdir.TemplateDir), err)
	}
	version, _ := release.Parse(c.server.version())
	return validate.Image{
		Server: c.server.product, Platform: compiled.Profile.Platform, Parameters: compiled.Profile.Parameters, Release: version,
		Level: feature.Current, SinkVolume: validate.SinkVolumeIn(compiled.Controls),
	}, nil
}
