package atomicfile_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestCheckWritable(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{file, filepath.Join(dir, "new")} {
		if err := atomicfile.CheckWritable(path); err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
	for _, tt := range []struct {
		path string
		want error
		hint string
	}{
		{filepath.Join(dir, "absent/file"), fs.ErrNotExist, "hint: create the directory " + filepath.Join(dir, "absent")},
		{filepath.Join(file, "below"), syscall.ENOTDIR, "hint: "},
		{dir, syscall.EISDIR, "hint: "},
	} {
		if err := atomicfile.CheckWritable(tt.path); !errors.Is(err, tt.want) || !strings.Contains(hints.Render(err), tt.path) || !strings.Contains(hints.Render(err), tt.hint) || strings.Contains(hints.Render(err), ".partial-") {
			t.Errorf("%s: %v", tt.path, err)
		}
	}
	expect(t, dir, "old", 0o600)
}

func TestCheckDirectory(t *testing.T) {
	dir := t.TempDir()
	for _, path := range []string{dir, filepath.Join(dir, "a/b/c")} {
		if err := atomicfile.CheckDirectory(path); err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 0 {
		t.Errorf("left behind: %v, %v", entries, err)
	}
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{file, filepath.Join(file, "a/b")} {
		if err := atomicfile.CheckDirectory(path); !errors.Is(err, syscall.ENOTDIR) || !strings.Contains(hints.Render(err), path) || !strings.Contains(hints.Render(err), "hint: ") {
			t.Errorf("%s: %v", path, err)
		}
	}
	if os.Getuid() == 0 {
		return // may write to any directory
	}
	if err := os.Chmod(dir, 0o500); err != nil {
		t.Fatal(err)
	}
	if err := atomicfile.CheckDirectory(filepath.Join(dir, "a/b")); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("read-only: %v", err)
	}
}
