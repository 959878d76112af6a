package restore

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// archive is the file to restore. It is verified in the background from the moment at which it is opened.
type archive struct {
	file       *os.File
	identities []age.Identity
	size       int64              // of the file
	unpacked   int64              // size of state.bin
	manifest   *snapshot.Manifest // nil: there is none

	done    chan struct{} // closed when checked and err are set
	checked snapshot.Checked
	err     error
}

// openArchive makes the checks that take no time: the identity fits, the content begins as a snapshot, and the size is that of the manifest.
func openArchive(path string, identities []age.Identity) (_ *archive, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, hints.With(fmt.Errorf("%s is not a regular file", path), "name one backup, and download it first: it is read more than once")
	}
	a := &archive{identities: identities, size: info.Size(), done: make(chan struct{})}
	if a.file, err = os.Open(path); err != nil {
		return nil, err
	}
	if err := errors.Join(a.readManifest(path), a.readHead(path)); err != nil {
		a.file.Close()
		return nil, err
	}
	go func() {
		defer close(a.done)
		a.checked, a.err = snapshot.CheckFile(path, identities)
	}()
	return a, nil
}

func (a *archive) readManifest(path string) error {
	content, err := text.ReadFile(path + ".json")
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	m, err := snapshot.ParseManifest(content, filepath.Base(path))
	if err != nil {
		return err
	}
	if a.size != m.Encrypted.Size && a.size != m.Snapshot.Size {
		return hints.With(fmt.Errorf("%s is %d bytes, want %d according to its manifest", path, a.size, m.Encrypted.Size), "download the backup again")
	}
	a.manifest = &m
	return nil
}

func (a *archive) readHead(path string) error {
	plain, err := snapshot.Decrypt(io.NewSectionReader(a.file, 0, a.size), a.identities)
	if err != nil {
		return hints.With(fmt.Errorf("cannot decrypt %s: %w", path, err), "pass the private key of one of its recipients with --identity FILE")
	}
	if a.unpacked, err = stateSize(plain); err != nil {
		return fmt.Errorf("%s: invalid snapshot: %w", path, err)
	}
	return nil
}

// stateSize reads the size of state.bin from its header, which follows meta.json.
func stateSize(plain io.Reader) (int64, error) {
	unpacked, err := gzip.NewReader(plain)
	if err != nil {
		return 0, err
	}
	files := tar.NewReader(io.LimitReader(unpacked, 64<<10))
	for {
		head, err := files.Next()
		if err != nil {
			return 0, fmt.Errorf("cannot find state.bin: %w", err)
		}
		if head.Name == "state.bin" {
			return head.Size, nil
		}
	}
}

// verified waits for the verification of the whole file.
func (a *archive) verified(ctx context.Context) (snapshot.Checked, error) {
	select {
	case <-a.done:
		return a.checked, a.err
	case <-ctx.Done():
		return snapshot.Checked{}, context.Cause(ctx)
	}
}

// clusterID is the id of the cluster that the archive was taken from. It is empty without a manifest, because the archive itself has it encrypted.
func (a *archive) clusterID() string {
	if a.manifest == nil {
		return ""
	}
	return a.manifest.ClusterID
}
