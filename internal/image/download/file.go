package download

import (
	"context"
	"errors"
	"io"
	"os"
)

// Unpinned downloads a file that has no known digest to a new file at path. Its content may change at any time, so a further
// attempt starts again.
func Unpinned(ctx context.Context, address, path string, limit int64) (err error) {
	c, err := newClient(nil)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	t := transfer{client: c, address: address, limit: limit, to: f, rewind: func() error { return empty(f) }}
	if err := t.complete(ctx); err != nil {
		return err
	}
	return f.Sync()
}

func empty(f *os.File) error {
	_, err := f.Seek(0, io.SeekStart)
	return errors.Join(err, f.Truncate(0))
}
