package hosttest

import (
	"bytes"
	"context"
	"io"
	"io/fs"

	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
)

// ServerKeys implements host.Host. It searches the content that File put.
func (h *Host) ServerKeys(ctx context.Context, scope keysearch.Scope) (keysearch.Result, error) {
	return keysearch.Run(ctx, searchedFiles{h}, scope), nil
}

type searchedFiles struct{ host *Host }

func (f searchedFiles) Describe(p string) (fs.FileMode, int64, error) {
	info, err := f.host.Lstat(p)
	return info.Mode, info.Size, err
}

func (f searchedFiles) Names(dir string, most int) ([]string, error) {
	names, err := f.host.ReadDir(dir)
	return names[:min(len(names), most)], err
}

func (f searchedFiles) Open(p string) (io.ReadCloser, error) {
	content, err := f.host.ReadFile(p)
	return io.NopCloser(bytes.NewReader(content)), err
}
