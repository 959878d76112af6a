package raftdata

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
)

const (
	// SharesFile contains the key shares that a node remembers, sealed to its TPM. It lies among the data, so that it is
	// encrypted and erased together with it. Package remembered knows its format.
	SharesFile = "remembered-shares"
	maxShares  = 1 << 20
)

// Barrier reads what the data requires of key shares. The server may be running.
func (d Directory) Barrier() (Barrier, error) {
	var s State
	err := d.read(appliedFile, &s, readKeys)
	return s.barrier, err
}

// LockShares waits until no other process works on the [SharesFile].
func (d Directory) LockShares() (unlock func(), err error) {
	directory, err := os.Open(d.Path)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(directory.Fd()), unix.LOCK_EX); err != nil {
		directory.Close()
		return nil, fmt.Errorf("lock %s: %w", d.Path, err)
	}
	return func() { directory.Close() }, nil
}

// openOwn follows no link, because the server's account can write to the directory.
func (d Directory) openOwn(name string, flag int) (*os.File, error) {
	return os.OpenFile(d.path(name), flag|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
}

// ReadShares returns nil if the file does not exist.
func (d Directory) ReadShares() ([]byte, error) {
	f, err := d.openOwn(SharesFile, os.O_RDONLY)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return text.ReadAll(f, maxShares)
}

// WriteShares replaces the file, and then overwrites the blocks of the old one. The caller has the lock.
func (d Directory) WriteShares(content []byte) error {
	var directory unix.Stat_t
	if err := unix.Stat(d.Path, &directory); err != nil {
		return fmt.Errorf("%s: %w", d.Path, err)
	}
	old, absent := d.openOwn(SharesFile, os.O_WRONLY)
	if absent == nil {
		defer old.Close()
	}
	owner := atomicfile.Owner(int(directory.Uid), int(directory.Gid)) // hostcheck-raft@.service must be able to overwrite it.
	if err := atomicfile.WriteFile(d.path(SharesFile), content, 0o600, owner, atomicfile.Durable); err != nil {
		return err
	}
	if absent != nil {
		return nil
	}
	return overwrite(old)
}

func overwrite(f *os.File) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if _, err := f.WriteAt(make([]byte, min(info.Size(), maxShares)), 0); err != nil {
		return err
	}
	return f.Sync()
}

// forget destroys the file, and what an interrupted write has left of it.
func (d Directory) forget() error {
	unlock, err := d.LockShares()
	if err != nil {
		return err
	}
	defer unlock()
	entries, err := os.ReadDir(d.Path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !strings.Contains(e.Name(), SharesFile) {
			continue
		}
		if err := d.shred(e); err != nil {
			return err
		}
	}
	return atomicfile.SyncDirectory(d.Path)
}

func (d Directory) shred(e fs.DirEntry) error {
	f, err := d.openOwn(e.Name(), os.O_WRONLY)
	if err == nil {
		defer f.Close()
	}
	// A temporary file may still belong to root. It can be removed all the same, and must not hold up a reset.
	if err == nil && e.Type().IsRegular() {
		if err := overwrite(f); err != nil {
			return err
		}
	}
	return os.RemoveAll(d.path(e.Name()))
}
