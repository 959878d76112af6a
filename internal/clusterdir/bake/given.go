package bake

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/rollout"
)

// GivenFile takes the place of the template in a directory that was given an image, as lab up gives one. It is that image's
// manifest, and [clusterdir.ImageDir] is a link to its files. Nothing bakes, keeps or upgrades such an image.
const GivenFile = clusterdir.TemplateDir + "/given-manifest.json"

// IsGiven reports whether a directory has a [GivenFile].
func IsGiven(dir clusterdir.Directory) bool {
	_, err := os.Stat(dir.Path(GivenFile))
	return err == nil
}

// Given returns the image of the [GivenFile], or zero.
func Given(dir clusterdir.Directory) clusterdir.Image { return manifestAt(dir.Path(GivenFile)) }

func expectedOfGiven(dir clusterdir.Directory) (validate.Image, error) {
	baked, err := rollout.ReadBaked(dir.Path(GivenFile), nil)
	if err != nil {
		return validate.Image{}, err
	}
	return baked.Image()
}

// workForGiven fails only for a plan that needs the image's files, so that the machines outlast the next bake.
func workForGiven(dir clusterdir.Directory) Work {
	given := Given(dir)
	if isHere(dir, given) {
		return Work{Image: given}
	}
	refuse := func(context.Context) error {
		return hints.With(fmt.Errorf("%s no longer leads to the lab's image %.16s", dir.Path(clusterdir.ImageDir), given.RootHash),
			"remove the lab with `imagebuild lab remove`, and start it again")
	}
	return Work{Image: given, Steps: []clusterdir.Step{{Title: "Find the lab's image.", Check: refuse, Do: refuse}}}
}

// givenProgram is the server of a given image, and its place in the cache.
type givenProgram struct {
	image.Binary
	architecture, cached string
}

func (p givenProgram) isCached() bool {
	sum, _ := programDigest(p.architecture, p.cached) // A missing file has no digest.
	return sum == p.SHA256
}

func readGivenProgram(dir clusterdir.Directory) (p givenProgram, _ error) {
	content, err := text.ReadFile(dir.Path(GivenFile))
	if err != nil {
		return p, err
	}
	var manifest image.Result
	if err := json.Unmarshal(content, &manifest); err != nil {
		return p, fmt.Errorf("%s: %w", dir.Path(GivenFile), err)
	}
	id, _, _ := strings.Cut(manifest.Profile, "/")
	product, err := server.Find(id)
	if err != nil {
		return p, err
	}
	p = givenProgram{Binary: image.Binary{Path: product.Binary}, architecture: manifest.Architecture}
	for _, installed := range manifest.Binaries {
		if installed.Path == p.Path {
			p.SHA256 = installed.SHA256
		}
	}
	if !sha256Form.MatchString(p.SHA256) {
		return p, fmt.Errorf("%s has no digest of %s", dir.Path(GivenFile), p.Path)
	}
	p.cached = filepath.Join(cacheDir(dir, "programs"), p.SHA256, filepath.Base(p.Path))
	return p, nil
}

// givenServer copies the server out of a given image into the cache.
func givenServer(ctx context.Context, dir clusterdir.Directory) (path string, err error) {
	p, err := readGivenProgram(dir)
	if err != nil || p.isCached() {
		return p.cached, err
	}
	return p.cached, extractProgram(ctx, dir.Path(clusterdir.ImageDir), p.Binary, p.cached)
}
