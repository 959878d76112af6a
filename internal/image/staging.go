package image

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

// staging is the directory in which one bake prepares its artifacts. It is next to the output directory, so that a single rename publishes
// everything. A lock file beside it belongs to the bake as long as its process runs: the kernel releases the lock when that is killed, and an NFS server
// when the lease of a dead client ends.
type staging struct {
	output string
	dir    string
	lock   *os.File
	made   string // the first directory above the output that this bake has created, "" for none
}

// writer names a bake for others that write to the same output directory. It is the content of a lock file.
type writer struct {
	Image   string    `json:"image"` // name and version
	Process int       `json:"process"`
	Host    string    `json:"host"`
	Started time.Time `json:"started"`
}

func (w writer) String() string {
	if w.Image == "" {
		return "another bake"
	}
	return fmt.Sprintf("the bake of %s (process %d on %s, since %s)", w.Image, w.Process, w.Host, w.Started.UTC().Format(time.RFC3339))
}

// takenError means that another process holds a lock.
type takenError struct{ by writer }

func (e *takenError) Error() string { return e.by.String() + " is running" }

const (
	partialSuffix = ".partial"
	lockSuffix    = ".lock"
)

// openStaging reserves a staging directory and removes those of killed bakes. While another bake writes to the same output, it returns an error, or with
// replace a directory of its own: then the bake that ends last stays in the output directory.
func openStaging(output string, me writer, replace bool, log *slog.Logger) (*staging, error) {
	s := &staging{output: output, made: firstMissing(filepath.Dir(output))}
	s.dir = filepath.Join(filepath.Dir(output), "."+filepath.Base(output)+partialSuffix)
	var running []writer
	var err error
	s.lock, err = takeLock(s.dir+lockSuffix, me)
	if taken := new(takenError); errors.As(err, &taken) {
		running = append(running, taken.by)
		if replace {
			s.dir = fmt.Sprintf("%s-%d-%d", s.dir, me.Started.UnixNano(), me.Process)
			s.lock, err = takeOwnLock(s.dir+lockSuffix, me)
		}
	} else if err == nil {
		running = s.sweep()
	}
	switch {
	case len(running) > 0 && !replace:
		return nil, hints.With(errors.Join(fmt.Errorf("%s is writing to %s", running[0], output), s.close()),
			"wait until it ends, or give each image an output_directory of its own")
	case err != nil:
		return nil, fmt.Errorf("cannot lock %s: %w", output, err)
	case len(running) > 0:
		log.Warn("another bake writes to the same directory: the image of the one that ends last stays there", "directory", output, "other", running[0])
	}
	return s, nil
}

// sweep removes what killed bakes have left, and returns the bakes that still run. Only the owner of the lock without a number calls it, so that no
// bake takes another one's sweep for a running bake.
func (s *staging) sweep() []writer {
	s.recover(s.dir)
	parent := filepath.Dir(s.dir)
	entries, err := os.ReadDir(parent)
	if err != nil {
		return nil
	}
	var running []writer
	for _, e := range entries {
		dir, isLock := strings.CutSuffix(filepath.Join(parent, e.Name()), lockSuffix)
		if !isLock || !strings.HasPrefix(dir, s.dir+"-") {
			continue
		}
		lock, err := takeLock(dir+lockSuffix, writer{})
		if taken := new(takenError); errors.As(err, &taken) {
			running = append(running, taken.by)
		}
		if err != nil {
			continue
		}
		s.recover(dir)
		_ = os.Remove(lock.Name())
		lock.Close()
	}
	return running
}

// recover removes the staging directory of a killed bake.
func (s *staging) recover(dir string) {
	atomicfile.RecoverDirectory(dir, s.output)
	_ = os.RemoveAll(dir)
}

// takeOwnLock takes a lock whose name nobody else uses. Another bake's sweep may hold the new file for a moment.
func takeOwnLock(path string, me writer) (*os.File, error) {
	for {
		f, err := takeLock(path, me)
		if !errors.As(err, new(*takenError)) {
			return f, err
		}
	}
}

// takeLock creates and locks a file, which has its owner as content. The error is a takenError if another process has it.
func takeLock(path string, me writer) (*os.File, error) {
	for {
		f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644) // for NFS, where an exclusive lock needs a file that is open for writing
		if errors.Is(err, fs.ErrNotExist) {
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				return nil, err
			}
			continue
		}
		if err != nil {
			return nil, err
		}
		if err := filelock.Try(f); err != nil {
			defer f.Close()
			if errors.Is(err, syscall.EWOULDBLOCK) {
				return nil, &takenError{readWriter(f)}
			}
			return nil, hints.With(errors.Join(fmt.Errorf("flock %s: %w", path, err), os.Remove(path)), "choose an output_directory on a file system with file locks")
		}
		// The last owner may have removed the file between open and flock.
		if !isFile(f, path) {
			f.Close()
			continue
		}
		text, err := json.Marshal(me)
		if err == nil {
			err = errors.Join(f.Truncate(0), writeAll(f, text))
		}
		if err != nil {
			return nil, errors.Join(err, os.Remove(path), f.Close())
		}
		return f, nil
	}
}

func writeAll(f *os.File, text []byte) error {
	_, err := f.WriteAt(text, 0)
	return err
}

// isFile reports whether path still leads to an open file.
func isFile(f *os.File, path string) bool {
	open, err := f.Stat()
	if err != nil {
		return false
	}
	named, err := os.Stat(path)
	return err == nil && os.SameFile(open, named)
}

// readWriter reads the owner of a lock file. One that has just been locked may still be empty.
func readWriter(f *os.File) writer {
	var w writer
	for range wait.Every(10 * time.Millisecond).Times(20).Attempts(context.Background()) {
		text, err := io.ReadAll(io.NewSectionReader(f, 0, 64<<10))
		if err == nil && json.Unmarshal(text, &w) == nil {
			return w
		}
	}
	return writer{}
}

// publish gives the staging directory the name of the output directory, and releases the lock.
func (s *staging) publish(replace bool, log *slog.Logger) error {
	err := atomicfile.RenameDirectory(s.dir, s.output, replace)
	if errors.Is(err, fs.ErrExist) {
		return hints.With(err, "another bake has published it meanwhile: give each image an output_directory of its own, or bake with -force")
	}
	if err != nil {
		return err
	}
	if err := s.close(); err != nil {
		log.Warn("the image is published, but the replaced one or the lock could not be removed", "directory", s.dir, "error", err)
	}
	return nil
}

// close removes what was not published, and releases the lock. It may be called more than once.
func (s *staging) close() error {
	if s.lock == nil {
		return nil
	}
	err := errors.Join(os.RemoveAll(s.dir), os.Remove(s.lock.Name()), s.lock.Close())
	s.lock = nil
	if s.made != "" {
		// Directories that this bake has created and nobody uses.
		for dir := filepath.Dir(s.output); os.Remove(dir) == nil && dir != s.made; {
			dir = filepath.Dir(dir)
		}
	}
	return err
}

// abandon releases the lock, and keeps what the bake has prepared until the next one.
func (s *staging) abandon() error {
	if _, err := os.Lstat(s.dir); s.lock == nil || err != nil {
		return s.close()
	}
	filelock.Release(s.lock)
	s.lock = nil
	return nil
}

// firstMissing returns the topmost directory of a path that does not exist, "" for none.
func firstMissing(dir string) string {
	missing := ""
	for {
		if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
			return missing
		}
		missing, dir = dir, filepath.Dir(dir)
	}
}
