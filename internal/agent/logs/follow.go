package logs

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// MaxLine is the longest entry that is parsed. Requests can have 32 MiB, for which the agent's memory limit has no room; longer entries are
// counted as unreadable.
const MaxLine = 4 << 20

// keptLine is the size up to which the line buffer is reused.
const keptLine = 64 << 10

// position is how far a file has been read.
type position struct {
	Inode  uint64 `json:"inode"`
	Offset int64  `json:"offset"`
}

// follower reads the lines that are appended to a file, across log rotation. It misses none: it keeps reading the old file until the server
// has created a new one, and switches only at the old one's end.
type follower struct {
	path string
	file *os.File
	at   position
	rest []byte // an incomplete line
	long bool   // that line exceeds MaxLine and is skipped
}

// open continues where an earlier run stopped, also if the file has been rotated since. Without an earlier run it starts at the end of the
// file, since the follower is started before the server.
func (f *follower) open(earlier *position) error {
	if earlier != nil {
		rotated, _ := filepath.Glob(f.path + ".[0-9]*") // The pattern is valid.
		for _, name := range append([]string{f.path}, rotated...) {
			file, inode, size, err := openLog(name)
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err != nil {
				return err
			}
			if inode == earlier.Inode && size >= earlier.Offset {
				f.file, f.at = file, *earlier
				return nil
			}
			file.Close()
		}
	}
	file, inode, size, err := openLog(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // it will be read from its start once the server has created it
	}
	if err != nil {
		return err
	}
	f.file, f.at = file, position{inode, size}
	if earlier != nil {
		f.at.Offset = 0
	}
	return nil
}

func openLog(name string) (file *os.File, inode uint64, size int64, err error) {
	if file, err = os.Open(name); err != nil {
		return nil, 0, 0, err
	}
	info, err := file.Stat()
	if err != nil {
		file.Close()
		return nil, 0, 0, err
	}
	if !info.Mode().IsRegular() {
		file.Close()
		return nil, 0, 0, fmt.Errorf("%s is not a regular file", name)
	}
	return file, info.Sys().(*syscall.Stat_t).Ino, info.Size(), nil
}

// lines calls each for every new line, with nil for one that is too long.
func (f *follower) lines(each func(line []byte)) error {
	for {
		if f.file != nil {
			if err := f.drain(each); err != nil {
				return err
			}
		}
		next, inode, size, err := openLog(f.path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil // rotated, and the server has not created the new file yet
		}
		if err != nil {
			return err
		}
		if f.file != nil && inode == f.at.Inode && size >= f.at.Offset {
			next.Close()
			return nil
		}
		if f.file != nil {
			// The server has switched to the new file, so the old one is complete now: read its last lines.
			if inode != f.at.Inode {
				if err := f.drain(each); err != nil {
					next.Close()
					return err
				}
				if between, itsInode := f.openSuccessor(); between != nil {
					next.Close()
					next = between
					inode = itsInode
				}
			}
			f.file.Close()
		}
		f.file, f.at, f.rest, f.long = next, position{Inode: inode}, nil, false
	}
}

// openSuccessor returns the oldest readable rotated file that is newer than the open one, or nil. There is one if the log
// was rotated twice since the last read.
func (f *follower) openSuccessor() (file *os.File, inode uint64) {
	own, err := f.file.Stat()
	if err != nil {
		return nil, 0
	}
	// One number is missing while logrotate renames the files.
	for n, missing := 1, 0; missing < 2; n++ {
		name := rotatedName(f.path, n)
		info, err := os.Stat(name)
		if err != nil {
			missing++
			continue
		}
		if os.SameFile(info, own) || info.ModTime().Before(own.ModTime()) {
			break
		}
		older, itsInode, _, err := openLog(name)
		if err != nil {
			continue
		}
		if file != nil {
			file.Close()
		}
		file = older
		inode = itsInode
	}
	return file, inode
}

func rotatedName(path string, n int) string { return fmt.Sprint(path, ".", n) }

// drain reads the open file up to its end.
func (f *follower) drain(each func(line []byte)) error {
	buffer := make([]byte, 64<<10)
	for {
		n, err := f.file.ReadAt(buffer, f.at.Offset)
		f.at.Offset += int64(n)
		f.split(buffer[:n], each)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("cannot read the audit log: %w", err)
		}
	}
}

func (f *follower) split(text []byte, each func(line []byte)) {
	for {
		line, rest, ended := bytes.Cut(text, []byte("\n"))
		if !ended {
			f.keep(line)
			return
		}
		text = rest
		f.keep(line)
		if f.long {
			each(nil)
		} else {
			each(f.rest)
		}
		if f.rest, f.long = f.rest[:0], false; cap(f.rest) > keptLine {
			f.rest = nil
		}
	}
}

func (f *follower) keep(text []byte) {
	if f.long || len(f.rest)+len(text) > MaxLine {
		f.rest, f.long = nil, true
		return
	}
	f.rest = append(f.rest, text...)
}

// position is where a later run continues: at the start of a line.
func (f *follower) position() *position {
	if f.file == nil {
		return nil
	}
	at := f.at
	if !f.long {
		at.Offset -= int64(len(f.rest))
	}
	return &at
}

func (f *follower) close() {
	if f.file != nil {
		f.file.Close()
	}
}
