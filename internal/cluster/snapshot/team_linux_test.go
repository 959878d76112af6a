package snapshot_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/testkit/accounttest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	someArchive = "prod.20270101T000000Z.00000000.snap.age"
	somePiece   = "audit/prod/2027-01/piece.jsonl.zst.age"
)

// fill writes one file of each kind.
func fill(t *testing.T, f snapshot.File) {
	for _, name := range []string{someArchive, someArchive + ".json", someArchive + ".restored.json", "prod.1.image.tar.zst",
		someArchive + ".20270101T000000Z.00000000.intact"} {
		must.NoError(t, objectstore.Put(t.Context(), f, name, nil))
	}
	must.NoError(t, objectstore.Put(t.Context(), f.Replaced(), someArchive, nil))
	must.NoError(t, objectstore.Put(t.Context(), f.Folder("audit").Folder("prod").Folder("2027-01"), filepath.Base(somePiece), nil))
}

func modeOf(path ...string) fs.FileMode {
	return must.Get(os.Stat(filepath.Join(path...))).Mode().Perm()
}

func TestCopiesServeTheWholeGroupUnderEveryUmask(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o077))
	for name, c := range map[string]struct {
		mode  fs.FileMode
		below string
	}{
		"with setgid":             {0o770 | fs.ModeSetgid, ""},
		"without setgid":          {0o770, ""},
		"a new folder in a share": {0o770, "new/prod"},
	} {
		share := accounttest.Share(t, t.TempDir())
		must.NoError(t, os.Chmod(share, c.mode))
		copies := snapshot.Copies(filepath.Join(share, c.below))
		accounttest.Job.Do(func() { fill(t, copies) })
		if err := accounttest.Colleague.Use(share); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		accounttest.Colleague.Do(func() { fill(t, copies) })
		if file, month := modeOf(copies.Directory, somePiece), modeOf(copies.Directory, filepath.Dir(somePiece)); file != 0o640 || month != 0o770 {
			t.Errorf("%s: a piece has the mode %v in a folder of %v", name, file, month)
		}
	}
}

func TestRootWritesForTheOwnerOfAPrivateFolder(t *testing.T) {
	folder := accounttest.Share(t, t.TempDir())
	must.NoError(t, os.Chown(folder, int(accounttest.Stranger), -1))
	must.NoError(t, os.Chmod(folder, 0o700))
	fill(t, snapshot.Copies(folder))
	must.NoError(t, accounttest.Stranger.Use(folder))
}

func TestNodesAndNewFoldersStayPrivate(t *testing.T) {
	public := t.TempDir()
	must.NoError(t, os.Chmod(public, 0o777|fs.ModeSticky))
	for _, f := range []snapshot.File{{Directory: accounttest.Share(t, t.TempDir())}, snapshot.Copies(filepath.Join(public, "new"))} {
		fill(t, f)
		if file, folder := modeOf(f.Directory, someArchive), modeOf(f.Directory, "audit"); file != 0o600 || folder != 0o700 {
			t.Errorf("%s has the modes %v and %v", f.Directory, file, folder)
		}
	}
}

func TestOnlyItsOwnerOpensWhatAnEarlierReleaseHasWritten(t *testing.T) {
	share := accounttest.Share(t, t.TempDir())
	private := filepath.Join(share, "audit/notes.txt.d/key.txt")
	accounttest.Job.Do(func() {
		fill(t, snapshot.File{Directory: share})
		must.NoError(t, os.MkdirAll(filepath.Dir(private), 0o700))
		must.NoError(t, os.WriteFile(private, nil, 0o600))
		must.NoError(t, os.Symlink(private, filepath.Join(share, "link.snap.age")))
	})
	accounttest.Colleague.Do(func() {
		if closed := snapshot.Copies(share).OpenToTeam(); len(closed) != 7 || closed[0].Owner != int(accounttest.Job) {
			t.Errorf("a colleague finds %v", closed)
		}
	})
	accounttest.Job.Do(func() {
		if closed := snapshot.Copies(share).OpenToTeam(); len(closed) > 0 {
			t.Errorf("the owner leaves %v", closed)
		}
	})
	if mode := modeOf(private); mode != 0o600 {
		t.Errorf("a person's own file has got the mode %v", mode)
	}
	must.NoError(t, os.Remove(filepath.Join(share, "link.snap.age")))
	must.NoError(t, os.Remove(private))
	must.NoError(t, accounttest.Colleague.Use(share))
}

func TestNothingIsWrittenThroughADanglingLink(t *testing.T) {
	link := filepath.Join(t.TempDir(), "backups")
	must.NoError(t, os.Symlink(filepath.Join(t.TempDir(), "share"), link))
	err := objectstore.Put(t.Context(), snapshot.Copies(link).Folder("audit"), "file", nil)
	if err == nil || !strings.Contains(err.Error(), "which does not exist") {
		t.Errorf("got %v", err)
	}
}
