package logs

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/base/filelock"
)

// RulePath is a node's configuration of logrotate.
const RulePath = "/usr/lib/strongroom/logrotate.conf"

// KeepAll is the number of rotated files with which only the partition sets a limit. logrotate spells it like this.
const KeepAll = -1

// usualKeep is the number of rotated files that [KeepAll] counts on, even beside the files of other programs.
const usualKeep = 10

// expectedFiles returns the number of rotated files for which a partition must have room.
func expectedFiles(keep int) uint64 {
	if keep == KeepAll {
		return usualKeep
	}
	return uint64(keep)
}

// ExpectedFiles returns the number of rotated files for which the partition must have room.
func (r Retention) ExpectedFiles() uint64 { return expectedFiles(r.Keep) }

// Retention is how much of the audit log a node is configured to keep.
type Retention struct {
	File string // of the audit log
	Size uint64 // bytes above which that file is rotated
	Keep int    // number of rotated files that stay, or KeepAll
}

// retentionRule matches the beginning of the rule that the control audit-log-rotated writes.
var retentionRule = regexp.MustCompile(`(?m)^(/\S+) \{\s+size ([1-9][0-9]{0,3})([MG])\s+rotate (-1|[1-9][0-9]{0,3})\s`)

// ReadRetention reads a node's configuration of logrotate.
func ReadRetention(path string) (Retention, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return Retention{}, err
	}
	match := retentionRule.FindStringSubmatch(string(text))
	if match == nil {
		return Retention{}, fmt.Errorf("%s has no rule that begins with size and rotate: restore the file of the control audit-log-rotated", path)
	}
	// The pattern admits only small numbers.
	size, _ := strconv.ParseUint(match[2], 10, 64)
	keep, _ := strconv.Atoi(match[4])
	unit := map[string]uint64{"M": 1 << 20, "G": 1 << 30}[match[3]]
	return Retention{File: match[1], Size: size * unit, Keep: keep}, nil
}

// Lock keeps others from renaming or deleting the audit files until unlock is called.
func (r Retention) Lock() (unlock func(), err error) {
	directory, err := os.Open(filepath.Dir(r.File))
	if err != nil {
		return nil, err
	}
	for {
		err = unix.Flock(int(directory.Fd()), unix.LOCK_EX)
		if !errors.Is(err, unix.EINTR) {
			break
		}
	}
	if err != nil {
		directory.Close()
		return nil, fmt.Errorf("cannot lock %s: %w", directory.Name(), err)
	}
	return func() { filelock.Release(directory) }, nil
}

// Share returns how much of a file system of that size the audit log may take.
func (r Retention) Share(size uint64) uint64 {
	if sharesFileSystem(filepath.Dir(r.File)) {
		return size / 5 // as much as an image gives to the audit partition
	}
	return size
}

// CheckSize returns an error if the partition is full before the file is rotated.
func (r Retention) CheckSize() error {
	partition, err := ReadAudit(filepath.Dir(r.File))
	if err == nil && r.Size >= partition.Size {
		return fmt.Errorf("%s is never rotated, because its partition holds only %d MiB: lower audit_rotate_size", r.File, partition.Size>>20)
	}
	return err
}

// MakeRoom deletes the rotated files beyond Keep and the oldest whose room is needed, and returns their names. It is for
// a node that seals no entries.
func (r Retention) MakeRoom() (deleted []string, err error) {
	partition, err := ReadAudit(filepath.Dir(r.File))
	if err != nil {
		return nil, err
	}
	if err := r.CheckSize(); err != nil {
		return nil, err
	}
	allowed := r.Share(partition.Size)
	files, err := r.NewestFirst()
	if err != nil {
		return nil, err
	}
	// Without a current file, the server still writes to a rotated one.
	if len(files) == 0 || files[0].IsRotated() {
		return nil, nil
	}
	var total uint64
	for _, f := range files {
		total += uint64(f.Size)
	}
	for newer, oldest := range slices.Backward(files[1:]) {
		size := uint64(oldest.Size)
		exceedsNumber := r.Keep != KeepAll && newer >= r.Keep
		isSurplus := total-size >= r.Size*r.ExpectedFiles()
		needsRoom := partition.IsShortOfRoom() || total > allowed
		// Otherwise another program has taken the room.
		fillsPartition := partition.IsNearlyFull() && total > partition.Size/2
		mustGo := exceedsNumber || isSurplus && needsRoom || fillsPartition
		if !mustGo {
			break
		}
		if err := os.Remove(oldest.Name); err != nil {
			return deleted, err
		}
		deleted = append(deleted, oldest.Name)
		total -= size
		partition.Available += size
	}
	return deleted, nil
}

// IsShortOfRoom reports whether the reserve for a late rotation is in use. It is a sixth, and a quarter of a small partition.
func (a Audit) IsShortOfRoom() bool { return a.Available < max(a.Size/6, min(a.Size/4, 1<<30)) }

// IsNearlyFull has the limit of the status and of the alert StrongroomAuditPartitionFull.
func (a Audit) IsNearlyFull() bool { return a.Available < a.Size/10 }

// File is the audit log or one of its rotated files.
type File struct {
	Name     string
	Inode    uint64
	Size     int64
	Modified time.Time
	number   uint64 // 0: the current file
}

// IsRotated reports whether a rotation has renamed the file.
func (f File) IsRotated() bool { return f.number > 0 }

// NewestFirst lists the audit log and its rotated files.
func (r Retention) NewestFirst() ([]File, error) {
	directory := filepath.Dir(r.File)
	entries, err := os.ReadDir(directory)
	if err != nil {
		return nil, err
	}
	var files []File
	for _, entry := range entries {
		name := filepath.Join(directory, entry.Name())
		number, notRotated := strconv.ParseUint(strings.TrimPrefix(name, r.File+"."), 10, 32)
		isLog := name == r.File || notRotated == nil && number > 0
		if !isLog || !entry.Type().IsRegular() {
			continue
		}
		info, err := entry.Info()
		if err != nil {
			return nil, err
		}
		files = append(files, File{Name: name, Inode: info.Sys().(*syscall.Stat_t).Ino, Size: info.Size(), Modified: info.ModTime(), number: number})
	}
	slices.SortFunc(files, func(a, b File) int { return cmp.Compare(a.number, b.number) })
	return files, nil
}
