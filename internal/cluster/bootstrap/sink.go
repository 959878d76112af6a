package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/node"
)

// Sink stores one secret.
type Sink = cloud.Secret

// Content is the content of a sink.
type Content = cloud.Content

// maxContent bounds an envelope.
const maxContent = 256 << 10

// open returns the sink of a sink block.
func (r *run) open(ctx context.Context, s node.BootstrapSink) (Sink, error) {
	switch s.Type {
	case "file":
		return file(s.Options["path"]), nil
	case "vault":
		return r.openVault(ctx, s)
	case "transit":
		return r.openTransit(ctx, s)
	}
	if store := all.Providers().SecretStores().Find(s.Type); store != nil {
		return store.Open(ctx, r.Clouds, s.Options)
	}
	return nil, fmt.Errorf("%s: unsupported type of sink", s.Name())
}

// file is a file on a mounted volume.
type file string

func (f file) Read(context.Context) (Content, error) {
	// The directory must exist: if the volume is not mounted, a new one would be on the node's own disk.
	if _, err := os.Stat(filepath.Dir(string(f))); err != nil {
		return Content{}, hints.With(err, "mount the volume; the directory must exist")
	}
	in, err := os.Open(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return Content{}, nil
	}
	if err != nil {
		return Content{}, err
	}
	defer in.Close()
	b, err := io.ReadAll(io.LimitReader(in, maxContent))
	if err != nil {
		return Content{}, err
	}
	return Content{Content: append([]byte{}, b...), Version: "1"}, nil
}

func (f file) Write(_ context.Context, content []byte, over Content) error {
	if over.Version == "" {
		if _, err := os.Stat(string(f)); err == nil {
			return errors.New("the file was created in the meantime")
		}
	}
	return writeDurably(string(f), content)
}
