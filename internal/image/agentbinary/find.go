package agentbinary

import (
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/image"
)

// Find looks for a hostcheck for nodes of an architecture beside this program, which is at the path self, inside it, and
// in PATH. The embedded one is unpacked into the directory cache.
func Find(self, architecture, cache string) (string, error) {
	beside := filepath.Join(filepath.Dir(self), "hostcheck")
	for _, path := range []string{beside + "-" + architecture, beside} {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && !builtForAnother(path, architecture) {
			return path, nil
		}
	}
	if embedded, err := Unpack(architecture, cache); !errors.Is(err, ErrNone) {
		return embedded, err
	}
	if found, err := exec.LookPath("hostcheck"); err == nil && !builtForAnother(found, architecture) {
		return filepath.Abs(found)
	}
	return "", fmt.Errorf("find hostcheck for %s: not embedded in this development build, not at %s, not in PATH", architecture, beside)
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
