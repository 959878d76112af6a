package snapshot

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// This file lets all accounts that may use a folder of backups use what each of them writes there.

// Copies returns a folder of backups on a workstation. Whatever is written below it gets the folder's group and
// permissions, under every umask. All of it is encrypted or public.
func Copies(directory string) File {
	return File{Directory: directory, top: filepath.Clean(directory)}
}

// access says who may use a folder.
type access struct {
	mode     fs.FileMode
	uid, gid int // -1: unknown
}

func accessOf(info fs.FileInfo) access {
	uid, gid := ownerOf(info)
	return access{mode: info.Mode() & (fs.ModePerm | fs.ModeSetgid | fs.ModeSticky), uid: uid, gid: gid}
}

// fileMode lets nobody else write, because files are only replaced and deleted, which the folder permits.
func (a access) fileMode() fs.FileMode { return 0o600 | a.mode&0o044 }

func (a access) folderMode() fs.FileMode { return 0o700 | a.mode }

// belongsToTeam is false for a public place such as /tmp.
func (a access) belongsToTeam() bool { return a.mode&0o020 != 0 && a.mode&fs.ModeSticky == 0 }

// grant gives an open file or folder the group and the permissions. What root writes also gets the owner.
func (a access) grant(file *os.File) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	// A file server may refuse these changes. [File.Closed] finds out whether that matters.
	_ = file.Chown(-1, a.gid)
	if uid, _ := ownerOf(info); uid == 0 {
		_ = file.Chown(a.uid, -1)
	}
	if info.IsDir() {
		return file.Chmod(a.folderMode())
	}
	return file.Chmod(a.fileMode())
}

// makeFolder creates a folder and its parents, and leaves those alone that exist.
func (a access) makeFolder(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := a.makeFolder(filepath.Dir(path)); err != nil {
		return err
	}
	err := os.Mkdir(path, a.folderMode())
	if errors.Is(err, fs.ErrExist) { // Another account was faster.
		return nil
	}
	if err != nil {
		return err
	}
	made, err := os.Open(path)
	if err != nil {
		return err
	}
	defer made.Close()
	return a.grant(made)
}

// accessAt returns the access to a folder. A missing one is private, unless it would lie in a team's folder.
func accessAt(path string) (access, error) {
	info, err := os.Stat(path)
	if err == nil {
		return accessOf(info), nil
	}
	if !errors.Is(err, fs.ErrNotExist) || filepath.Dir(path) == path {
		return access{}, err
	}
	if target, err := os.Readlink(path); err == nil {
		return access{}, hints.With(fmt.Errorf("%s is a link to %s, which does not exist", path, target), "mount that folder")
	}
	parent, err := accessAt(filepath.Dir(path))
	if err != nil || parent.belongsToTeam() {
		return parent, err
	}
	return access{uid: -1, gid: -1}, nil
}

func (f File) createForTeam(name string) (*atomicfile.File, error) {
	team, err := accessAt(f.top)
	if err != nil {
		return nil, err
	}
	if err := team.makeFolder(f.Directory); err != nil {
		return nil, err
	}
	file, err := atomicfile.Create(filepath.Join(f.Directory, name), team.fileMode(), atomicfile.Durable)
	if err != nil {
		return nil, err
	}
	if err := team.grant(file.File); err != nil {
		file.Abort()
		return nil, err
	}
	return file, nil
}

// CheckPath returns an error if a folder of [Copies] can be neither found nor created.
func (f File) CheckPath() error {
	_, err := accessAt(f.top)
	return err
}
