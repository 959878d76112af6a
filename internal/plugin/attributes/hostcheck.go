package attributes

import (
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/plugin/agentbinary"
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
	beside := filepath.Join(filepath.Dir(self), "hostcheck")
	for _, path := range []string{beside + "-" + architecture, beside} {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && !builtForAnother(path, architecture) {
			return path, nil
		}
	}
	if embedded, err := agentbinary.Unpack(architecture, packer.CacheDir("hostcheck")); !errors.Is(err, agentbinary.ErrNone) {
		return embedded, err
	}
	if found, err := exec.LookPath("hostcheck"); err == nil && !builtForAnother(found, architecture) {
		return filepath.Abs(found)
	}
	return "", fmt.Errorf("find hostcheck for %s: not embedded in this development build, not at %s, not in PATH", architecture, beside)
}

// CheckHostcheck rejects a hostcheck that no node could start: the sandboxes of its units allow no dynamic loader. A plain `go build` or
// `go install` makes one where a C compiler is installed.
func CheckHostcheck(path string) error {
	if image.Linking(path) == image.Dynamic {
		return hints.With(fmt.Errorf("%s is linked dynamically, and a node runs only a static hostcheck", path), "build it with CGO_ENABLED=0, and without -buildmode=pie")
	}
	return nil
}

// builtForAnother reports whether a file is a program for another architecture. What is no program at all is reported when it is installed.
func builtForAnother(path, architecture string) bool {
	f, err := elf.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	return f.Machine != image.Machine(architecture)
}
