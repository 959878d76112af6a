package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// File is a directory. Only the account that writes a file there can read it, unless [Copies] has returned it.
type File struct {
	Directory string
	// top is the folder of [Copies] that is the directory, or contains it. It may be empty.
	top string
}

// Name implements [Sink].
func (f File) Name() string { return "file:" + f.Directory }

// IsStore reports whether the sink with a name is an object store, which outlives the nodes.
func IsStore(sink string) bool { return !strings.HasPrefix(sink, File{}.Name()) }

// abandoned is the age at which a partial file is left over from an interrupted run.
const abandoned = time.Hour

// Create implements [Sink]. It also deletes partial files of interrupted runs.
func (f File) Create(_ context.Context, name string) (Upload, error) {
	atomicfile.RemoveAbandoned(f.Directory, abandoned)
	return f.upload(name)
}

func (f File) upload(name string) (Upload, error) {
	file, err := f.create(name)
	if err != nil {
		return nil, err
	}
	return &fileUpload{file, filepath.Join(f.Directory, name)}, nil
}

func (f File) create(name string) (*atomicfile.File, error) {
	if f.top != "" {
		return f.createForTeam(name)
	}
	if err := atomicfile.MkdirAll(f.Directory, 0o700); err != nil {
		return nil, err
	}
	return atomicfile.Create(filepath.Join(f.Directory, name), 0o600, atomicfile.Durable)
}

type fileUpload struct {
	*atomicfile.File
	path string
}

// Abort also deletes the renamed file, because Commit may have failed after the rename.
func (u *fileUpload) Abort() {
	u.File.Abort()
	_ = os.Remove(u.path)
}

// List implements [Sink].
func (f File) List(context.Context) ([]Object, error) {
	entries, err := os.ReadDir(f.Directory)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var out []Object
	for _, e := range entries {
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) || atomicfile.IsTemporary(e.Name()) || err == nil && !info.Mode().IsRegular() {
			continue
		}
		if err != nil {
			return nil, err
		}
		out = append(out, Object{Name: e.Name(), Size: info.Size(), Modified: info.ModTime()})
	}
	return out, nil
}

// Open implements [Sink].
func (f File) Open(_ context.Context, name string) (io.ReadCloser, error) {
	file, err := os.Open(filepath.Join(f.Directory, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", name, ErrNotFound)
	}
	return file, err
}

// Remove implements [Sink].
func (f File) Remove(_ context.Context, name string) error {
	err := os.Remove(filepath.Join(f.Directory, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Folder implements [Sink].
func (f File) Folder(name string) Sink { return folder{f.below(name)} }

func (f File) below(name string) File {
	return File{Directory: filepath.Join(f.Directory, name), top: f.top}
}

// Folders implements [Sink].
func (f File) Folders(context.Context) ([]string, error) {
	entries, err := os.ReadDir(f.Directory)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		if e.IsDir() || e.Type() == fs.ModeSymlink {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// folder may get thousands of files in one run. It therefore deletes partial files when it is listed, and not before
// each new file.
type folder struct{ File }

func (f folder) Create(_ context.Context, name string) (Upload, error) { return f.upload(name) }

func (f folder) List(ctx context.Context) ([]Object, error) {
	atomicfile.RemoveAbandoned(f.Directory, abandoned)
	return f.File.List(ctx)
}
