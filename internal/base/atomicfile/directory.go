package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// RenameDirectory gives a complete directory its name. If there is one already, it fails with [fs.ErrExist], or with replace exchanges the two: then
// the old one is at from, and the caller removes it.
func RenameDirectory(from, to string, replace bool) error {
	for {
		err := rename(from, to, false)
		if !replace || !errors.Is(err, fs.ErrExist) {
			return err
		}
		if err = rename(from, to, true); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		// The old one was removed meanwhile, or from is missing, which the next attempt reports.
	}
}

// RecoverDirectory restores the old directory if a process was killed in [RenameDirectory] on a file system without exchange.
func RecoverDirectory(from, to string) {
	if _, err := os.Lstat(to); errors.Is(err, fs.ErrNotExist) {
		_ = os.Rename(from+replacedSuffix, to)
	}
	_ = os.RemoveAll(from + replacedSuffix)
}

const replacedSuffix = ".replaced"

// renameSteps is rename with rename(2) alone: for a moment an exchange leaves nothing at to.
func renameSteps(from, to string, exchange bool) error {
	if !exchange {
		if _, err := os.Lstat(to); err == nil {
			return fs.ErrExist
		}
		return os.Rename(from, to) // fails also if a directory with files has appeared
	}
	aside := from + replacedSuffix
	if err := os.Rename(to, aside); err != nil {
		return err
	}
	if err := os.Rename(from, to); err != nil {
		return errors.Join(err, os.Rename(aside, to))
	}
	return os.Rename(aside, from)
}

// RemoveAbandonedDirectories removes what killed processes have made with [os.MkdirTemp] and a prefix, if it is older than age.
func RemoveAbandonedDirectories(dir, prefix string, age time.Duration) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if !entry.IsDir() || !strings.HasPrefix(entry.Name(), prefix) {
			continue
		}
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > age {
			_ = os.RemoveAll(filepath.Join(dir, entry.Name()))
		}
	}
}
