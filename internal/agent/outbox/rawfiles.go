package outbox

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/logs"
)

// progress says how much of an audit file is sealed. Each file has its own, because the server writes on into a rotated
// file, and because a rotation changes all names.
type progress struct {
	Inode  uint64 `json:"inode"`
	Sealed int64  `json:"sealed"`
	// Ending is the SHA-256 of the bytes before Sealed. It differs in a new file that has got the inode of a deleted one.
	Ending   []byte    `json:"ending"`
	Modified time.Time `json:"modified"` // the file's time when Ending was computed
}

// endingSize is more than the usual entry, so the ending includes a time and a request's id.
const endingSize = 8 << 10

func ending(file io.ReaderAt, end int64) ([]byte, error) {
	size := min(end, endingSize)
	sum := sha256.New()
	_, err := io.Copy(sum, io.NewSectionReader(file, end-size, size))
	return sum.Sum(nil), err
}

// rawFile is an audit file of the server.
type rawFile struct {
	logs.File
	sealed int64
	// isOpen is true for the newest file, whatever its name: the server writes to it until it has created a new one.
	isOpen bool
}

func (f rawFile) unsealed() int64 { return f.Size - f.sealed }

// withRawFiles calls use with the audit files, the oldest first. No rotation renames them meanwhile. On a node that
// seals nothing, the outbox has no files, and hostcheck audit-room deletes them.
func (o *Outbox) withRawFiles(use func([]rawFile) error) error {
	if !o.state.Settings.IsOn() {
		return use(nil)
	}
	unlock, err := o.Retention.Lock()
	if err != nil {
		return err
	}
	defer unlock()
	listed, err := o.Retention.NewestFirst()
	if err != nil {
		return fmt.Errorf("cannot list the audit files: %w", err)
	}
	var files []rawFile
	var stillValid []progress
	for newer, f := range slices.Backward(listed) {
		known, err := o.state.progressOf(f)
		if err != nil {
			return fmt.Errorf("cannot read the audit log: %w", err)
		}
		files = append(files, rawFile{File: f, sealed: known.Sealed, isOpen: newer == 0})
		if known.Sealed > 0 {
			stillValid = append(stillValid, known)
		}
	}
	o.state.Files = stillValid
	return use(files)
}

// progressOf returns the zero value unless the file still contains what was sealed of it.
func (s state) progressOf(f logs.File) (progress, error) {
	i := slices.IndexFunc(s.Files, func(p progress) bool { return p.Inode == f.Inode })
	if i < 0 || s.Files[i].Sealed > f.Size {
		return progress{}, nil
	}
	known := s.Files[i]
	if known.Modified.Equal(f.Modified) {
		return known, nil
	}
	file, err := os.Open(f.Name)
	if err != nil {
		return progress{}, err
	}
	defer file.Close()
	sum, err := ending(file, known.Sealed)
	if err != nil || !bytes.Equal(sum, known.Ending) {
		return progress{}, err
	}
	known.Modified = f.Modified
	return known, nil
}

func (s *state) noteProgress(p progress) {
	s.Files = slices.DeleteFunc(s.Files, func(other progress) bool { return other.Inode == p.Inode })
	s.Files = append(s.Files, p)
}

// closedFiles returns those to which the server no longer writes.
func closedFiles(oldestFirst []rawFile) []rawFile { return oldestFirst[:max(len(oldestFirst)-1, 0)] }
