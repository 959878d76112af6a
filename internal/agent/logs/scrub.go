package logs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/server"
)

const (
	activeJournal = "system.journal"
	// scrubStamp has the time before which all files were examined.
	scrubStamp = "scrubbed"
	// erasingSuffix hides a file from the journal's readers while it is overwritten.
	erasingSuffix = ".erasing"
)

// Scrub erases the files of a journal that contain audit entries. The format has no way to remove single entries.
type Scrub struct {
	Directory string // contains a directory for each machine
	// UploadState is that of the journal's shipper, for which a file waits. It is empty if nothing is shipped.
	UploadState string
	Patience    time.Duration // with the shipper, for all files together
	Log         *slog.Logger
}

// SetAside renames an active file with audit entries, so that journald begins a new one. It must run before journald
// opens the directory.
func (s Scrub) SetAside() error {
	for _, file := range s.files(activeJournal) {
		found, err := containsAuditEntries(file)
		if err != nil {
			return err
		}
		if !found {
			continue
		}
		// journald gives such a name to a file that it does not want to continue.
		name := fmt.Sprintf("system@%016x-%016x.journal~", time.Now().UnixMicro(), rand.Uint64())
		if err := os.Rename(file, filepath.Join(filepath.Dir(file), name)); err != nil {
			return err
		}
	}
	return nil
}

// Erase overwrites and deletes the other files with audit entries.
func (s Scrub) Erase(ctx context.Context) error {
	began := time.Now()
	files, err := s.affected()
	if err != nil {
		return err
	}
	patience, cancel := context.WithTimeout(ctx, s.Patience)
	defer cancel()
	for _, file := range files {
		s.awaitShipper(patience, file)
		if ctx.Err() != nil {
			return nil // The next boot continues.
		}
		err := erase(file)
		if errors.Is(err, fs.ErrNotExist) {
			continue // journald has needed the room.
		}
		if err != nil {
			return fmt.Errorf("cannot erase %s: %w", file, err)
		}
		s.Log.Info("erased a file of the journal, because it contained audit entries", "file", file)
	}
	stamp := filepath.Join(s.Directory, scrubStamp)
	return errors.Join(os.WriteFile(stamp, nil, 0o600), os.Chtimes(stamp, began, began))
}

func (s Scrub) files(pattern string) []string {
	files, _ := filepath.Glob(filepath.Join(s.Directory, "*", pattern)) // The patterns are valid.
	return files
}

// affected returns the archived files with audit entries, and those that an interrupted run has left.
func (s Scrub) affected() ([]string, error) {
	var examined time.Time
	if stamp, err := os.Stat(filepath.Join(s.Directory, scrubStamp)); err == nil {
		examined = stamp.ModTime()
	}
	files := s.files("*" + erasingSuffix)
	for _, file := range append(s.files("system@*.journal"), s.files("system@*.journal~")...) {
		info, err := os.Stat(file)
		if err == nil && info.ModTime().Before(examined) {
			continue
		}
		found, err := containsAuditEntries(file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if found {
			files = append(files, file)
		}
	}
	return files, nil
}

// awaitShipper returns when the receiver has all of a file, or when that cannot be expected.
func (s Scrub) awaitShipper(ctx context.Context, file string) {
	end, err := fileTail(file)
	if s.UploadState == "" || err != nil {
		return
	}
	for range wait.Every(time.Minute).Attempts(ctx) {
		acknowledged, err := uploaded(s.UploadState)
		if err != nil || !acknowledged.at.Before(end.at) {
			return
		}
	}
}

// containsAuditEntries looks for the syslog tag of a server. journald does not compress so short a field, and the header
// before it ends in a zero, which tells it from a message that quotes it.
func containsAuditEntries(file string) (bool, error) {
	f, err := os.Open(file)
	if err != nil {
		return false, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || info.Size() == 0 {
		return false, err
	}
	content, err := unix.Mmap(int(f.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return false, fmt.Errorf("cannot read %s: %w", file, err)
	}
	defer func() { _ = unix.Munmap(content) }()
	for _, product := range server.Products {
		if bytes.Contains(content, []byte("\x00SYSLOG_IDENTIFIER="+product.ID+"-audit")) {
			return true, nil
		}
	}
	return false, nil
}

func erase(file string) error {
	hidden := strings.TrimSuffix(file, erasingSuffix) + erasingSuffix
	if err := os.Rename(file, hidden); err != nil {
		return err
	}
	f, err := os.OpenFile(hidden, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	zeros := make([]byte, 1<<20)
	for left := info.Size(); left > 0; left -= int64(len(zeros)) {
		if _, err := f.Write(zeros[:min(left, int64(len(zeros)))]); err != nil {
			return err
		}
	}
	if err := f.Sync(); err != nil {
		return err
	}
	return os.Remove(hidden)
}
