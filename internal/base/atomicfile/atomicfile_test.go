package atomicfile_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

func TestWrite(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "file")
	text := func(s string, err error) func(io.Writer) error {
		return func(w io.Writer) error { _, werr := io.WriteString(w, s); return errors.Join(werr, err) }
	}
	if err := atomicfile.Write(path, 0o640, text("first", nil)); err != nil {
		t.Fatal(err)
	}
	full := errors.New("no space left on device")
	if err := atomicfile.Write(path, 0o640, text("half", full)); !errors.Is(err, full) {
		t.Errorf("got %v", err)
	}
	expect(t, dir, "first", 0o640)
	if err := atomicfile.WriteFile(path, []byte("second"), 0o600, atomicfile.Durable, atomicfile.Owner(os.Getuid(), os.Getgid())); err != nil {
		t.Fatal(err)
	}
	expect(t, dir, "second", 0o600)
	if err := atomicfile.WriteFile(path, []byte("third"), 0o600, atomicfile.Exclusive); !errors.Is(err, fs.ErrExist) {
		t.Errorf("over an existing file: %v", err)
	}
	expect(t, dir, "second", 0o600)
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if err := atomicfile.WriteFile(path, []byte("third"), 0o644, atomicfile.Exclusive, atomicfile.Durable); err != nil {
		t.Fatal(err)
	}
	expect(t, dir, "third", 0o644)
	if err := atomicfile.WriteFile(filepath.Join(dir, "absent", "file"), nil, 0o644); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without the directory: %v", err)
	}
}

// expect compares the only file in a directory.
func expect(t *testing.T, dir, want string, mode fs.FileMode) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != 1 {
		t.Fatalf("%v, %v", entries, err)
	}
	got, err := os.ReadFile(filepath.Join(dir, entries[0].Name()))
	if err != nil || string(got) != want {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
	if info, err := entries[0].Info(); err != nil || info.Mode() != mode {
		t.Errorf("got mode %v, %v, want %v", info.Mode(), err, mode)
	}
}

func TestOwner(t *testing.T) {
	dir := t.TempDir()
	if os.Getuid() == 0 {
		// Root may give files to anybody, so this thread accesses files as another user.
		const nobody = 65534
		if err := errors.Join(os.Chown(dir, nobody, nobody), os.Chmod(filepath.Dir(dir), 0o711)); err != nil {
			t.Fatal(err)
		}
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		if err := syscall.Setfsuid(nobody); err != nil {
			t.Fatal(err)
		}
		defer syscall.Setfsuid(0)
		if err := atomicfile.WriteFile(filepath.Join(dir, "file"), nil, 0o644); err != nil {
			t.Fatalf("without an owner: %v", err)
		}
		if err := os.Remove(filepath.Join(dir, "file")); err != nil {
			t.Fatal(err)
		}
	}
	if err := atomicfile.WriteFile(filepath.Join(dir, "file"), nil, 0o644, atomicfile.Owner(0, 0)); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("got %v", err)
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 0 {
		t.Errorf("left behind: %v", entries)
	}
}

func TestRemoveAbandoned(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "job[1]")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, ".other"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	old, err := atomicfile.Create(filepath.Join(dir, "old"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer old.Abort()
	fresh, err := atomicfile.Create(filepath.Join(dir, "fresh"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	if !atomicfile.IsTemporary(filepath.Base(fresh.Name())) || atomicfile.IsTemporary("fresh") {
		t.Errorf("temporary name %s", fresh.Name())
	}
	yesterday := time.Now().Add(-24 * time.Hour)
	for _, name := range []string{old.Name(), filepath.Join(dir, ".other")} {
		if err := os.Chtimes(name, yesterday, yesterday); err != nil {
			t.Fatal(err)
		}
	}
	atomicfile.RemoveAbandoned(dir, time.Hour)
	if entries, _ := os.ReadDir(dir); len(entries) != 2 {
		t.Errorf("got %v, want .other and the fresh file", entries)
	}
	if err := fresh.Commit(); err != nil {
		t.Error(err)
	}
}
