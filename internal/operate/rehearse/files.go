package rehearse

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/operate/rollout"
)

// FindArchive returns the path of a file as it is, and for a folder the path of its newest archive.
func FindArchive(path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if info.IsDir() {
		return snapshot.Newest(path)
	}
	return path, nil
}

// Save writes a result of [Run] beside its archive, unless it says nothing about the archive.
func Save(ctx context.Context, archive string, result snapshot.Rehearsal) error {
	if result.At.IsZero() {
		return nil
	}
	return snapshot.WriteRehearsal(ctx, snapshot.Copies(filepath.Dir(archive)), result)
}

// ImageParameters returns [Node.Parameters] from the output directory of a bake, or from its manifest.
func ImageParameters(name string) (map[string]string, error) {
	baked, err := rollout.ReadBaked(name, nil)
	if err != nil {
		return nil, err
	}
	if len(baked.Parameters) == 0 {
		return nil, fmt.Errorf("the manifest of %s does not list the parameters of its bake", name)
	}
	return baked.Parameters, nil
}

// unsealLabel begins the lines in which vault operator init prints the keys.
var unsealLabel = regexp.MustCompile(`^Unseal Key [0-9]+:`)

// ParseUnsealKeys reads a file with one unseal key on each line.
func ParseUnsealKeys(file []byte) (keys []reference.Secret, err error) {
	number := 0
	for line := range bytes.Lines(file) {
		number++
		line = unsealLabel.ReplaceAll(bytes.TrimSpace(line), nil)
		if bytes.ContainsRune(line, ':') {
			return nil, hints.With(fmt.Errorf("line %d is not an unseal key", number), "write only the keys into the file, one per line")
		}
		for key := range bytes.FieldsSeq(line) {
			keys = append(keys, reference.NewSecret(key))
		}
	}
	return keys, nil
}
