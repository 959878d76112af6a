package bake

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/measure"
)

// MeasurementsDir has a file for each signed image, so that a computer without the images can vet a node. None is deleted,
// because each node keeps the boot loader of the image that it was installed with.
const MeasurementsDir = "measurements"

const bakedMeasurements = clusterdir.ImageDir + "/" + measure.FileName

// keepMeasurements copies the measurements of an image, if it is the one in [clusterdir.ImageDir] and is signed.
func keepMeasurements(dir clusterdir.Directory, i clusterdir.Image) error {
	s, isHere := measurementsHere(dir, i)
	isSigned := slices.ContainsFunc(s.Kernels, func(k measure.Kernel) bool { return !k.Certificate.IsZero() })
	if !isHere || !isSigned {
		return nil
	}
	content, err := s.Marshal()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir.Path(MeasurementsDir), 0o755); err != nil {
		return err
	}
	// Two computers can bake different images with the same version.
	name := fmt.Sprintf("%s/%d-%.12x.json", MeasurementsDir, Serial(i.Version), sha256.Sum256(content))
	return atomicfile.WriteFile(dir.Path(name), content, 0o644)
}

// measurementsHere ignores a file that is missing or damaged, since a copy of the image need not be complete.
func measurementsHere(dir clusterdir.Directory, i clusterdir.Image) (measure.Statement, bool) {
	s, err := readMeasurements(dir.Path(bakedMeasurements))
	return s, err == nil && s.RootHash == i.RootHash
}

// Measurements returns the measurements of the images that a directory's nodes may run: the recorded one, the one before it,
// and any later one. It also returns those of all earlier images, whose boot loaders the nodes may still have.
func Measurements(dir clusterdir.Directory) (current, earlier []measure.Statement, err error) {
	record, err := dir.Record()
	if err != nil {
		return nil, nil, err
	}
	all, err := keptMeasurements(dir)
	if err != nil {
		return nil, nil, err
	}
	if s, isHere := measurementsHere(dir, record.Image); isHere {
		all = append(all, s)
	}
	var previous int64
	for _, s := range all {
		if Serial(s.Version) < Serial(record.Image.Version) {
			previous = max(previous, Serial(s.Version))
		}
	}
	for _, s := range all {
		if Serial(s.Version) >= previous {
			current = append(current, s)
		} else {
			earlier = append(earlier, s)
		}
	}
	return current, earlier, nil
}

// measuredRootHashes is empty if a file is damaged, which [Measurements] reports.
func measuredRootHashes(dir clusterdir.Directory) []string {
	all, _ := keptMeasurements(dir)
	var rootHashes []string
	for _, s := range all {
		rootHashes = append(rootHashes, s.RootHash)
	}
	return rootHashes
}

func keptMeasurements(dir clusterdir.Directory) ([]measure.Statement, error) {
	entries, err := os.ReadDir(dir.Path(MeasurementsDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var all []measure.Statement
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), ".") || !strings.HasSuffix(entry.Name(), ".json") {
			continue
		}
		path := dir.Path(MeasurementsDir + "/" + entry.Name())
		s, err := readMeasurements(path)
		if err != nil {
			return nil, hints.With(fmt.Errorf("%s: %w", path, err), "restore the file from version control")
		}
		all = append(all, s)
	}
	return all, nil
}

func readMeasurements(path string) (measure.Statement, error) {
	content, err := text.ReadFile(path)
	if err != nil {
		return measure.Statement{}, err
	}
	return measure.Parse(content)
}
