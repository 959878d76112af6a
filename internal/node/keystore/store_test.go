package keystore

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

const value = "the value of a secret"

func encrypted(t *testing.T) Store {
	s := Store{Root: t.TempDir()}
	must.NoError(t, os.MkdirAll(s.path(UnitPath), 0o700))
	must.NoError(t, s.Begin())
	must.NoError(t, s.Write("a", []byte(value)))
	return s
}

func (s Store) expect(t *testing.T, want error) {
	t.Helper()
	got, err := s.Read("a")
	if !errors.Is(err, want) || err == nil && string(got) != value {
		t.Fatalf("got %q, %v, want the error %v", got, err, want)
	}
}

func TestClearStoreIsPrivateAndPersistent(t *testing.T) {
	s := Store{Root: t.TempDir()}
	must.NoError(t, s.Remove("a"))
	must.NoError(t, s.Write("a", []byte(value)))
	s.expect(t, nil)
	if mode := must.Get(os.Stat(s.path(Directory))).Mode().Perm(); mode != 0o700 || s.Encrypted() || !s.Persistent() {
		t.Errorf("mode %v, encrypted %v, persistent %v", mode, s.Encrypted(), s.Persistent())
	}
	if s.Write("../a", nil) == nil || s.Write("a", make([]byte, MaxSize+1)) == nil {
		t.Error("a path or too large a value was accepted")
	}
	must.NoError(t, s.Remove("a"))
	s.expect(t, fs.ErrNotExist)
}

func TestSecretOfTheFirstBootOpensOnlyWithThePartition(t *testing.T) {
	s := encrypted(t)
	if s.Persistent() {
		t.Error("the store is persistent without its partition")
	}
	partition := t.TempDir()
	must.NoError(t, s.Unlock(partition))
	must.NoError(t, os.RemoveAll(s.path("/run")))
	s.expect(t, ErrLocked)
	if err := s.Write("a", nil); !errors.Is(err, ErrLocked) {
		t.Errorf("a write to the locked store: %v", err)
	}
	must.NoError(t, s.Unlock(t.TempDir()))
	s.expect(t, fs.ErrNotExist)
	must.NoError(t, s.Unlock(partition))
	s.expect(t, nil)
}

func TestEncryptedFileShowsNothingAndIsBoundToItsName(t *testing.T) {
	s := encrypted(t)
	file := must.Get(filepath.Glob(s.path(Directory + "/*")))[0]
	if bytes.Contains(must.Get(os.ReadFile(file)), []byte(value)) {
		t.Error("the file contains the value")
	}
	other, _, err := s.locate("b")
	must.NoError(t, err)
	must.NoError(t, os.Rename(file, other))
	if _, err := s.Read("b"); err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a renamed file: %v", err)
	}
}
