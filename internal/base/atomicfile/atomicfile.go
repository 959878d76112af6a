// Package atomicfile writes whole files: a reader sees the old content or the new one, and after an error the old file is unchanged.
package atomicfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Option changes how a file is written.
type Option func(*File)

// Durable makes Commit return only when the file survives a power failure.
func Durable(f *File) { f.durable = true }

// Exclusive makes Commit fail with [fs.ErrExist] if there is a file already.
func Exclusive(f *File) { f.exclusive = true }

// Owner sets the user and the group.
func Owner(uid, gid int) Option { return func(f *File) { f.chown, f.uid, f.gid = true, uid, gid } }

// Write replaces the file at path by the output of write.
func Write(path string, mode fs.FileMode, write func(io.Writer) error, options ...Option) error {
	f, err := Create(path, mode, options...)
	if err != nil {
		return err
	}
	if err := write(f.File); err != nil {
		f.Abort()
		return err
	}
	return f.Commit()
}

// WriteFile replaces the file at path by content.
func WriteFile(path string, content []byte, mode fs.FileMode, options ...Option) error {
	return Write(path, mode, func(w io.Writer) error { _, err := w.Write(content); return err }, options...)
}

// File is a file that is being written. Until Commit it has a temporary name in the same directory, and mode 0600.
type File struct {
	*os.File
	path               string
	mode               fs.FileMode
	durable, exclusive bool
	chown              bool
	uid, gid           int
}

// temporary begins the names of files that are being written.
const temporary = ".partial-"

// Create begins a file. The caller ends it with Commit or Abort.
func Create(path string, mode fs.FileMode, options ...Option) (*File, error) {
	// A rename would replace /dev/null by a file.
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		return nil, &fs.PathError{Op: "replace", Path: path, Err: errors.New("not a regular file")}
	}
	f, err := os.CreateTemp(filepath.Dir(path), temporary+filepath.Base(path)+"-*")
	if err != nil {
		if named := new(fs.PathError); errors.As(err, &named) {
			err = &fs.PathError{Op: "write", Path: path, Err: named.Err} // not the temporary name
		}
		return nil, err
	}
	out := &File{File: f, path: path, mode: mode}
	for _, o := range options {
		o(out)
	}
	return out, nil
}

// Commit gives the file its name. After an error the temporary file is removed.
func (f *File) Commit() (err error) {
	defer func() {
		if err != nil {
			f.Abort()
		}
	}()
	if err := f.finish(); err != nil {
		return err
	}
	if f.exclusive {
		// Unlike a rename, a link fails if the name exists.
		if err := os.Link(f.Name(), f.path); err != nil {
			return err
		}
		if err := os.Remove(f.Name()); err != nil {
			return err
		}
	} else if err := os.Rename(f.Name(), f.path); err != nil {
		return err
	}
	if f.durable {
		return SyncDirectory(filepath.Dir(f.path))
	}
	return nil
}

// finish closes the file with its owner and mode.
func (f *File) finish() error {
	if f.chown {
		if err := f.Chown(f.uid, f.gid); err != nil {
			return err
		}
	}
	if err := f.Chmod(f.mode); err != nil {
		return err
	}
	if f.durable {
		if err := f.Sync(); err != nil {
			return err
		}
	}
	return f.Close()
}

// Abort removes the file under its temporary name.
func (f *File) Abort() {
	_ = f.Close()
	_ = os.Remove(f.Name())
}

// RemoveAbandoned removes the temporary files of killed processes that are older than age.
func RemoveAbandoned(dir string, age time.Duration) {
	left, _ := fs.Glob(os.DirFS(dir), temporary+"*")
	for _, name := range left {
		path := filepath.Join(dir, name)
		if info, err := os.Lstat(path); err == nil && info.Mode().IsRegular() && time.Since(info.ModTime()) > age {
			_ = os.Remove(path)
		}
	}
}

// IsTemporary reports whether a file name is that of a file that is being written.
func IsTemporary(name string) bool { return strings.HasPrefix(name, temporary) }
