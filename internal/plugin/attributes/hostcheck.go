package attributes

import (
	"fmt"
	"os"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/agentbinary"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// FindHostcheck returns the configured path, or else looks for a hostcheck for amd64.
func FindHostcheck(configured string) (string, error) {
	if configured != "" {
		return configured, nil
	}
	return HostcheckFor(image.AMD64)
}

// HostcheckFor looks for a hostcheck for nodes of an architecture beside this program, inside it, and in PATH.
func HostcheckFor(architecture string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find hostcheck: %w", err)
	}
	return agentbinary.Find(self, architecture, packer.CacheDir("hostcheck"))
}

// CheckHostcheck rejects a hostcheck that no node could start: the sandboxes of its units allow no dynamic loader. A plain `go build` or
// `go install` makes one where a C compiler is installed.
func CheckHostcheck(path string) error {
	if image.Linking(path) == image.Dynamic {
		return hints.With(fmt.Errorf("%s is linked dynamically, and a node runs only a static hostcheck", path), "build it with CGO_ENABLED=0, and without -buildmode=pie")
	}
	return nil
}
