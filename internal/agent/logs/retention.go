package logs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
)

// Retention is how much of the audit log a node is configured to keep.
type Retention struct {
	File string // of the audit log
	Size uint64 // bytes above which that file is rotated
	Keep int    // number of rotated files that stay
}

// retentionRule matches the beginning of the rule that the control audit-log-rotated writes.
var retentionRule = regexp.MustCompile(`(?m)^(/\S+) \{\s+size ([1-9][0-9]{0,3})([MG])\s+rotate ([1-9][0-9]{0,3})\s`)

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

// MakeRoom deletes the oldest rotated files from a partition that is short of room, and returns their names.
//
// logrotate only counts files, and a late rotation leaves a large one. If such files filled the partition, the current file
// could never reach the size of the next rotation.
func (r Retention) MakeRoom() (deleted []string, err error) {
	partition, err := ReadAudit(filepath.Dir(r.File))
	if err != nil {
		return nil, err
	}
	if r.Size >= partition.Size {
		return nil, fmt.Errorf("%s is never rotated, because its partition holds only %d MiB: lower audit_rotate_size", r.File, partition.Size>>20)
	}
	if !isShortOfRoom(partition) {
		return nil, nil
	}
	files, err := r.newestFirst()
	if err != nil {
		return nil, err
	}
	// Without a current file, the server still writes to a rotated one.
	if len(files) == 0 || files[0].name != r.File {
		return nil, nil
	}
	for len(files) > 1 && r.oldestMustGo(files, partition) {
		oldest := files[len(files)-1]
		if err := os.Remove(oldest.name); err != nil {
			return deleted, err
		}
		deleted = append(deleted, oldest.name)
		files = files[:len(files)-1]
		partition.Available += oldest.size
	}
	return deleted, nil
}

func isShortOfRoom(partition Audit) bool { return partition.Available < partition.Size/4 }

func (r Retention) oldestMustGo(files []logFile, partition Audit) bool {
	var total uint64
	for _, f := range files {
		total += f.size
	}
	isSurplus := total-files[len(files)-1].size >= r.Size*uint64(r.Keep)
	// On a shared file system, another program may have taken the room.
	takesMost := total > partition.Size/2
	blocksRotation := takesMost && partition.Available <= r.roomUntilRotation(files)
	return isShortOfRoom(partition) && (isSurplus || blocksRotation)
}

// roomUntilRotation returns how much the server writes until the next rotation, not counting one that is due now.
func (r Retention) roomUntilRotation(files []logFile) uint64 {
	room := r.Size
	if current := files[0]; current.size < r.Size {
		room -= current.size
	}
	// A rotation comes late. The newest entries are worth more than a reserve for that.
	if rotated := files[1:]; len(rotated) > 1 {
		room += r.Size / 2
	}
	return room
}

type logFile struct {
	name string
	size uint64
}

// mostRotated is the highest value of audit_rotate_keep. An earlier image may have kept more files than this one.
const mostRotated = 1000

// newestFirst lists the audit log and its rotated files.
func (r Retention) newestFirst() ([]logFile, error) {
	names := []string{r.File}
	for n := range mostRotated {
		names = append(names, rotatedName(r.File, n+1))
	}
	var files []logFile
	for _, name := range names {
		info, err := os.Lstat(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if info.Mode().IsRegular() {
			files = append(files, logFile{name, uint64(info.Size())})
		}
	}
	return files, nil
}
