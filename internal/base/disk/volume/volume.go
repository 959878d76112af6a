// Package volume reads the files of a small ISO 9660 or FAT file system, and writes an ISO 9660 file system.
//
// A volume comes from outside, so a node does not mount it. The kernel's drivers would parse it with all privileges,
// they cannot be loaded once the kernel is locked, and mounting requires CAP_SYS_ADMIN.
package volume

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
)

const (
	// MaxSize limits the files and directories of a volume together. Free space does not count.
	MaxSize    = 4 << 20
	maxEntries = 1024
	maxDepth   = 8
)

var (
	// ErrFormat says that a device contains neither of the two file systems.
	ErrFormat = errors.New("neither ISO 9660 nor FAT")
	// ErrTooLarge says that a volume exceeds [MaxSize].
	ErrTooLarge = fmt.Errorf("its files are larger than %d MiB together", MaxSize>>20)
)

var le = binary.LittleEndian

// Volume is a file system whose label has been read.
type Volume struct {
	Label string
	root  entry
	fs    fileSystem
}

// entry is a file or a directory. What start counts depends on the file system.
type entry struct {
	name        string
	directory   bool
	start, size int64
}

type fileSystem interface {
	// content returns the bytes of a file or a directory, or ErrTooLarge if there are more than limit.
	content(e entry, limit int64) ([]byte, error)
	// entries parses the bytes of a directory.
	entries(directory []byte) ([]entry, error)
}

// Open reads the label of a volume. It returns [ErrFormat] for any other content.
func Open(r io.ReaderAt) (*Volume, error) {
	if v, err := openFAT(r); !errors.Is(err, ErrFormat) {
		return v, err
	}
	return openISO(r)
}

// Files returns all files by their paths in lower case, such as "openstack/latest/user_data". It leaves out what
// macOS and Windows add to a volume: names that begin with a dot or a dollar sign, and "System Volume Information".
func (v *Volume) Files() (map[string][]byte, error) {
	files, left, count := map[string][]byte{}, int64(MaxSize), 0
	var visit func(name string, e entry, depth int) error
	visit = func(name string, e entry, depth int) error {
		if count++; count > maxEntries || depth > maxDepth {
			return fmt.Errorf("it has more than %d files, or more than %d levels of directories", maxEntries, maxDepth)
		}
		content, err := v.fs.content(e, left)
		if err != nil {
			return fmt.Errorf("read %q: %w", "/"+name, err)
		}
		left -= int64(len(content))
		if !e.directory {
			if _, twice := files[name]; twice {
				return fmt.Errorf("it has two files with the name %q", name)
			}
			files[name] = content
			return nil
		}
		children, err := v.fs.entries(content)
		if err != nil {
			return fmt.Errorf("read %q: %w", "/"+name, err)
		}
		for _, child := range children {
			base := strings.ToLower(child.name)
			if base == "" || base[0] == '.' || base[0] == '$' || base == "system volume information" {
				continue
			}
			if strings.ContainsAny(base, "/\x00\n") {
				return fmt.Errorf("it has a file with the invalid name %q", child.name)
			}
			if err := visit(path.Join(name, base), child, depth+1); err != nil {
				return err
			}
		}
		return nil
	}
	if err := visit("", v.root, 0); err != nil {
		return nil, err
	}
	return files, nil
}

var errTruncated = errors.New("the volume is truncated")

func readAt(r io.ReaderAt, offset, size int64) ([]byte, error) {
	b := make([]byte, size)
	n, err := r.ReadAt(b, offset)
	switch {
	case n == len(b):
		return b, nil
	case errors.Is(err, io.EOF):
		return nil, errTruncated
	}
	return nil, err
}

// header reads what identifies a file system. A device that is too small for it has another format.
func header(r io.ReaderAt, offset, size int64) ([]byte, error) {
	b, err := readAt(r, offset, size)
	if errors.Is(err, errTruncated) {
		return nil, ErrFormat
	}
	return b, err
}

func label(field []byte) string { return strings.TrimRight(string(field), " \x00") }
