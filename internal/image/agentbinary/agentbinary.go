// Package agentbinary is the hostcheck that is embedded in a released plugin. `packer init` installs a single program from a release, so the
// agent for images and machines has to be inside it.
package agentbinary

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// ErrNone means that this build of the plugin has no agent embedded.
var ErrNone = errors.New("this build of the plugin has no hostcheck embedded")

// Unpack writes the agent for an architecture into dir, under a name with its digest, and returns its path. A file that is there and intact is kept.
func Unpack(architecture, dir string) (string, error) {
	return unpack(programs[architecture], dir)
}

func unpack(program []byte, dir string) (string, error) {
	if len(program) == 0 {
		return "", ErrNone
	}
	want := sha256.Sum256(program)
	path := filepath.Join(dir, "hostcheck-"+hex.EncodeToString(want[:8]))
	if got, err := digest(path); err == nil && got == want {
		return path, nil
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("unpack hostcheck: %w", err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", fmt.Errorf("unpack hostcheck: %w", err)
	}
	err := atomicfile.Write(path, 0o755, func(w io.Writer) error {
		_, err := w.Write(program)
		return err
	})
	if err != nil {
		return "", fmt.Errorf("unpack hostcheck: %w", err)
	}
	return path, nil
}

// digest is that of a regular file with mode 0755, and zero for any other.
func digest(path string) (sum [sha256.Size]byte, err error) {
	info, err := os.Lstat(path)
	if err != nil {
		return sum, err
	}
	if !info.Mode().IsRegular() || info.Mode().Perm() != 0o755 {
		return sum, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return sum, err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return sum, err
	}
	return [sha256.Size]byte(h.Sum(nil)), nil
}
