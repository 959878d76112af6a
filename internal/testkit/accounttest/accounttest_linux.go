// Package accounttest lets a test use files as one of several accounts, which share a folder. It requires root.
package accounttest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// Account is a user id, and the id of its own group.
type Account int

// All accounts but the stranger are members of [Group].
const (
	Job Account = 4201 + iota
	Colleague
	Stranger
)

// Group is the group of a team.
const Group = 4200

// Share gives a temporary folder to [Group], as the manual does, and lets all accounts reach it.
func Share(t testing.TB, folder string) string {
	nstest.NeedRoot(t)
	must.NoError(t, os.Chown(folder, -1, Group))
	must.NoError(t, os.Chmod(folder, 0o770|fs.ModeSetgid))
	for parent := filepath.Dir(folder); strings.HasPrefix(parent, filepath.Clean(os.TempDir())+"/"); parent = filepath.Dir(parent) {
		must.NoError(t, os.Chmod(parent, must.Get(os.Stat(parent)).Mode()|0o011))
	}
	return folder
}

// Do calls work with the account's permissions for files. Other goroutines keep those of root.
func (a Account) Do(work func()) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	groups := []int{Group}
	if a == Stranger {
		groups = nil
	}
	before := must.Get(unix.Getgroups())
	must.Do(errors.Join(unix.Setgroups(groups), unix.Setfsgid(int(a)), unix.Setfsuid(int(a))))
	defer func() { must.Do(errors.Join(unix.Setfsuid(0), unix.Setfsgid(0), unix.Setgroups(before))) }()
	work()
}

// Use returns an error unless the account can read each file below a folder, and add and delete files in each folder there.
func (a Account) Use(folder string) (err error) {
	a.Do(func() {
		err = fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			path := filepath.Join(folder, name)
			if entry.IsDir() {
				probe := filepath.Join(path, "probe")
				return errors.Join(os.WriteFile(probe, nil, 0o600), os.Remove(probe))
			}
			file, err := os.Open(path)
			if err != nil {
				return err
			}
			return file.Close()
		})
	})
	return err
}
