package credential

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
)

// Directory is on a tmpfs. It has a directory for each audience, so that a unit can be denied the others.
const Directory = "/run/strongroom-credentials"

const maxPublished = 4 << 20

var audiences = []string{"agent", "bootstrap", "configure", "snapshot"}

func audienceOf(name string) string {
	switch name {
	case "strongroom.agent.token", "strongroom.tls.crt", "strongroom.tls.key", "strongroom.tls.ca":
		return "agent"
	}
	if family := Family(name); family == "bootstrap" || family == "snapshot" {
		return family
	}
	return "configure"
}

func fileOf(root, audience string) string {
	return filepath.Join("/", root, Directory, audience, "values.json")
}

// Lookup returns the value that replaces the source's, if there is one. root is "/" on a node.
func Lookup(root, name string) (value []byte, changed bool, err error) {
	values, err := read(fileOf(root, audienceOf(name)))
	value, changed = values[name]
	return value, changed, err
}

// Published returns all values that replace the source's.
func Published(root string) (Values, error) {
	all := Values{}
	for _, audience := range audiences {
		values, err := read(fileOf(root, audience))
		if err != nil {
			return nil, err
		}
		maps.Copy(all, values)
	}
	return all, nil
}

// Publish makes exactly these values replace the source's.
func Publish(root string, all Values) error {
	for _, audience := range audiences {
		values := maps.Clone(all)
		maps.DeleteFunc(values, func(name string, _ []byte) bool { return audienceOf(name) != audience })
		if err := write(fileOf(root, audience), values); err != nil {
			return fmt.Errorf("cannot pass the changed credentials on: %w", err)
		}
	}
	return nil
}

func read(path string) (Values, error) {
	content, err := text.ReadFileUpTo(path, maxPublished)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var values Values
	if json.Unmarshal(content, &values) != nil { // Its error could quote a value.
		return nil, fmt.Errorf("%s is damaged", path)
	}
	return values, nil
}

func write(path string, values Values) error {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) && len(values) == 0 {
		return nil // There is nothing to publish or to withdraw.
	}
	content, err := json.Marshal(values)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteFile(path, content, 0o600)
}
