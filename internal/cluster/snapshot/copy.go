package snapshot

import (
	"context"
	"fmt"
	"io"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// Has reports whether the directory contains an archive that matches its own manifest.
func (f File) Has(archive string) bool {
	known, err := CheckFile(filepath.Join(f.Directory, archive), nil)
	return err == nil && known.Manifest != nil
}

// Copy adds the archive that download writes, if it matches its manifest. The manifest appears last.
func (f File) Copy(ctx context.Context, m Manifest, download func(io.Writer) error) error {
	if err := CheckName(m.Archive); err != nil {
		return err
	}
	// The directory collects from several sinks, whose sequence numbers cannot be compared.
	m.History = History{}
	if err := manifestFormat.Check(m.Schema); err != nil {
		return fmt.Errorf("cannot copy %s: %w", m.Archive, err)
	}
	manifest, err := m.encode()
	if err != nil {
		return err
	}
	if _, err := ParseManifest(manifest, m.Archive); err != nil {
		return err
	}
	atomicfile.RemoveAbandoned(f.Directory, abandoned)
	file, err := f.create(m.Archive)
	if err != nil {
		return err
	}
	received := boundedCounter{newCounter(), m.Encrypted.Size}
	err = download(io.MultiWriter(received, file))
	if err == nil && received.sum() != m.Encrypted {
		err = errNotAsManifest
	}
	if err != nil {
		file.Abort()
		return err
	}
	if err := file.Commit(); err != nil {
		return err
	}
	if err := objectstore.Put(ctx, f, m.Archive+manifestSuffix, manifest); err != nil {
		return err
	}
	return NoteWritten(ctx, f, m.Archive, m.Encrypted.Size)
}

var errNotAsManifest = damage("the backup differs from what its manifest describes")

type boundedCounter struct {
	*counter
	limit int64
}

func (c boundedCounter) Write(p []byte) (int, error) {
	if c.size+int64(len(p)) > c.limit {
		return 0, errNotAsManifest
	}
	return c.counter.Write(p)
}
