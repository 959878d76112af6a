package bake

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/operate/rollout"
)

var leadingNumber = regexp.MustCompile(`^v?(\d{1,18})`)

// Serial returns the number with which the version of an image begins, or 0.
func Serial(version string) int64 {
	match := leadingNumber.FindStringSubmatch(version)
	if match == nil {
		return 0
	}
	serial, _ := strconv.ParseInt(match[1], 10, 64)
	return serial
}

func versionOf(serial int64, inputs string) string { return fmt.Sprintf("%d-%s", serial, inputs) }

func isBakedFrom(i clusterdir.Image, inputs string) bool {
	return i.RootHash != "" && i.OriginalVersion() == versionOf(Serial(i.Version), inputs)
}

// history is what the record and the nodes know of a cluster's images.
type history struct {
	recorded   clusterdir.Image
	running    []clusterdir.Image
	hasCluster bool
}

func readHistory(dir clusterdir.Directory, views ...clusterdir.View) (history, error) {
	record, err := dir.Record()
	h := history{recorded: record.Image, hasCluster: record.ClusterID != ""}
	for _, v := range views {
		for _, n := range v.Select(clusterdir.Node.Answers) {
			h.running = append(h.running, clusterdir.Image{Version: n.Status.Image.Version, RootHash: n.Status.Image.RootHash})
		}
	}
	return h, err
}

// newest returns the newest image that a node runs. Of several bakes of one version, it prefers the recorded one, and
// then any original.
func (h history) newest() (newest clusterdir.Image) {
	for _, i := range h.running {
		order := cmp.Compare(Serial(i.Version), Serial(newest.Version))
		isPreferred := i.RootHash == h.recorded.RootHash || newest.IsSubstitute()
		if order > 0 || (order == 0 && isPreferred) {
			newest = i
		}
	}
	return newest
}

// next returns an image that has yet to be baked, and that every node takes for newer than its own.
func (h history) next(inputs string) clusterdir.Image {
	serial := max(Serial(h.recorded.Version), Serial(h.newest().Version)) + 1
	return clusterdir.Image{Version: versionOf(serial, inputs), Inputs: inputs}
}

// imageFor returns the image that the nodes should run. It has no root hash if it is a new one.
func (h history) imageFor(inputs string) clusterdir.Image {
	newest := h.newest()
	order := cmp.Compare(Serial(h.recorded.Version), Serial(newest.Version))
	recordIsCurrent := order > 0 || (order == 0 && h.recorded.Accepts(newest))
	switch {
	case isBakedFrom(h.recorded, inputs) && recordIsCurrent:
		return clusterdir.Image{Version: h.recorded.Version, RootHash: h.recorded.RootHash, Inputs: inputs}
	case isBakedFrom(newest, inputs):
		return clusterdir.Image{Version: newest.Version, RootHash: newest.RootHash, Inputs: inputs}
	}
	return h.next(inputs)
}

// ErrBehind means that the nodes have moved on from the image that an unchanged directory describes.
var ErrBehind = errors.New("this copy of the directory is older than the cluster")

func (s *state) checkNotBehind() error {
	recorded := s.history.recorded
	if s.image.RootHash != "" || !isBakedFrom(recorded, s.image.Inputs) {
		return nil
	}
	return hints.With(
		fmt.Errorf("%w: it describes the image %s, and a node runs %q", ErrBehind, recorded.Version, s.history.newest().Version),
		"get the latest files from version control; to go back to these files instead, run: "+s.dir.Command("up", "--allow-outdated"))
}

// Described returns the image that a directory describes. It has no root hash if the directory has changed since the last
// bake. Described needs no tool, key or network.
func Described(dir clusterdir.Directory, v clusterdir.View) (clusterdir.Image, error) {
	if IsGiven(dir) {
		return Given(dir), nil
	}
	s, err := readState(dir, v)
	if err != nil {
		return clusterdir.Image{}, err
	}
	return s.image, s.checkNotBehind()
}

// state is a directory at one moment.
type state struct {
	*recipe
	history history
	image   clusterdir.Image
}

func readState(dir clusterdir.Directory, views ...clusterdir.View) (*state, error) {
	c, err := readRecipe(dir)
	if err != nil {
		return nil, err
	}
	inputs, err := c.inputs()
	if err != nil {
		return nil, err
	}
	h, err := readHistory(dir, views...)
	if err != nil {
		return nil, err
	}
	return &state{c, h, h.imageFor(inputs)}, nil
}

// manifestAt returns the image in a directory of a bake. It is zero if there is none.
func manifestAt(path string) clusterdir.Image {
	baked, _ := rollout.ReadBaked(path, nil)
	return clusterdir.Image{Version: baked.Version, RootHash: baked.Root}
}

// isHere reports whether [clusterdir.ImageDir] contains an image, with all its disks. One that is too old to install
// does not count, so that up bakes again.
func isHere(dir clusterdir.Directory, i clusterdir.Image) bool {
	var manifest image.Result
	content, err := text.ReadFile(dir.Path(clusterdir.ImageDir + "/" + image.ManifestName))
	if err != nil || json.Unmarshal(content, &manifest) != nil || !manifest.FeatureLevel.Has(feature.Oldest) {
		return false
	}
	for _, f := range manifest.Files {
		if info, err := os.Stat(dir.Path(clusterdir.ImageDir + "/" + f.Name)); err != nil || info.Size() != f.Size {
			return false
		}
	}
	return i.RootHash != "" && manifest.RootHash == i.RootHash
}
