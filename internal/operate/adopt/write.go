package adopt

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// The files of a plan.
const (
	NodeFile     = "node.hcl"
	TemplateFile = "image.pkr.hcl"
)

// Write saves both files in a directory, or neither, and returns their paths. It replaces a file with other content
// only if overwrite is set, because the operator may have edited it.
func (p *Plan) Write(directory string, overwrite bool) ([]string, error) {
	if p.NodeHCL == nil {
		return nil, nil
	}
	paths := []string{filepath.Join(directory, NodeFile), filepath.Join(directory, TemplateFile)}
	contents := [][]byte{p.NodeHCL, p.Template}
	for i, path := range paths {
		if _, err := os.Lstat(path); overwrite || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if old, err := text.ReadFile(path); err != nil {
			return nil, err
		} else if !bytes.Equal(old, contents[i]) {
			return nil, hints.With(fmt.Errorf("write %s: the file exists, with other content", path),
				"name another directory with --output, or replace the files with --force")
		}
	}
	if err := os.MkdirAll(directory, 0o755); err != nil {
		return nil, err
	}
	var group atomicfile.Group
	defer group.Abort()
	for i, path := range paths {
		if err := group.WriteFile(path, contents[i], 0o644); err != nil {
			return nil, err
		}
	}
	if err := group.Commit(); err != nil {
		return nil, err
	}
	return paths, nil
}
