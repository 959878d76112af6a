package keystore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// The key is on the audit log's partition, which neither a reset nor a recovery touches.
const (
	partition  = "/dev/disk/by-partlabel/strongroom-audit"
	opened     = "/dev/mapper/strongroom-audit"
	mountPoint = "/run/strongroom-secrets/partition"

	immutableFlag = 0x10 // FS_IMMUTABLE_FL
)

// ProvideKey makes the key available. The caller has a mount namespace of its own, because the partition is needed
// before systemd can mount it.
func (s Store) ProvideKey() error {
	if s.Persistent() {
		return nil
	}
	if _, err := os.Stat(s.path(partition)); errors.Is(err, fs.ErrNotExist) {
		return s.Begin()
	}
	if _, err := os.Stat(s.path(opened)); err != nil {
		return ErrLocked
	}
	directory := s.path(mountPoint)
	if err := os.MkdirAll(directory, 0o700); err != nil {
		return err
	}
	if err := unix.Mount(s.path(opened), directory, "ext4", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil {
		return fmt.Errorf("cannot mount %s: %w", opened, err)
	}
	err := s.unlockGuarded(directory)
	return errors.Join(err, unix.Unmount(directory, 0))
}

// unlockGuarded keeps the server's account, which owns the directory, from choosing, deleting or renaming the key.
func (s Store) unlockGuarded(directory string) error {
	path := filepath.Join(directory, keyFile)
	var info unix.Stat_t
	if unix.Lstat(path, &info) == nil && info.Uid != 0 {
		return fmt.Errorf("%s on %s does not belong to root", keyFile, partition)
	}
	if err := s.Unlock(directory); err != nil {
		return err
	}
	if err := makeImmutable(path); err != nil {
		return fmt.Errorf("cannot protect the key of the node's secrets: %w", err)
	}
	return nil
}

func makeImmutable(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	flags, err := unix.IoctlGetUint32(int(file.Fd()), unix.FS_IOC_GETFLAGS)
	if err != nil || flags&immutableFlag != 0 {
		return err
	}
	if err := unix.IoctlSetPointerInt(int(file.Fd()), unix.FS_IOC_SETFLAGS, int(flags|immutableFlag)); err != nil {
		return err
	}
	return file.Sync()
}

// uncache has the next read of a file that was written durably come from the disk.
func uncache(path string) {
	file, err := os.Open(path)
	if err != nil {
		return
	}
	defer file.Close()
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
}
