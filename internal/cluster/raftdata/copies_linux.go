package raftdata

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
)

const (
	// copiesDirectory contains a directory for each copy. systemd-tmpfiles deletes old ones.
	copiesDirectory = "copies"
	// unfinished is the name of a copy that is being written.
	unfinished = "unfinished"
	// moving is the name of a copy into which the data is being moved. Unlike an unfinished one, it is never deleted.
	moving   = "moving"
	copyName = "20060102T150405.000Z"
	// undoneSuffix follows the name of a copy that is [Copy.Undone].
	undoneSuffix = "-undone"
	// spareRoom is what a copy leaves free, so that the server can write when it starts.
	spareRoom = 64 << 20
)

// databases are the files of a copy. Raft's snapshots are not among them, because vault.db is the snapshot.
var databases = []string{appliedFile, logFile}

// copies lists the complete copies.
func (d Directory) copies() ([]Copy, error) {
	entries, err := os.ReadDir(d.path(copiesDirectory)) // sorted
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var out []Copy
	for _, e := range entries {
		stamp, undone := strings.CutSuffix(e.Name(), undoneSuffix)
		taken, misnamed := time.Parse(copyName, stamp)
		size, incomplete := sizeOf(d.path(copiesDirectory, e.Name()))
		if misnamed == nil && incomplete == nil {
			out = append(out, Copy{Taken: taken, Bytes: size, Name: e.Name(), Last: d.endOfCopy(e.Name()), Undone: undone})
		}
	}
	return out, nil
}

// endOfCopy returns where the log of a copy ends, or zero.
func (d Directory) endOfCopy(name string) Position {
	var s State
	in := func(file string) string { return filepath.Join(copiesDirectory, name, filepath.Base(file)) }
	if errors.Join(d.read(in(appliedFile), &s, readApplied), d.read(in(logFile), &s, readLog)) != nil {
		return Position{}
	}
	return s.Last
}

func sizeOf(directory string) (size int64, err error) {
	for _, name := range databases {
		info, err := os.Stat(filepath.Join(directory, filepath.Base(name)))
		if err != nil {
			return 0, err
		}
		size += info.Size()
	}
	return size, nil
}

func (d Directory) keepCopy() error {
	work := d.path(copiesDirectory, unfinished)
	if err := os.RemoveAll(work); err != nil {
		return err
	}
	if err := d.checkRoom(); err != nil {
		return err
	}
	if err := os.MkdirAll(work, 0o700); err != nil {
		return err
	}
	for _, name := range databases {
		if err := copyFile(d.path(name), filepath.Join(work, filepath.Base(name))); err != nil {
			return errors.Join(fmt.Errorf("cannot keep a copy of the Raft data: %w", err), os.RemoveAll(work))
		}
		if err := d.reached("copied " + name); err != nil {
			return err
		}
	}
	return d.finishCopy(work, "")
}

// finishCopy gives a complete copy its name.
func (d Directory) finishCopy(work, suffix string) error {
	if err := os.Rename(work, d.path(copiesDirectory, d.Now().UTC().Format(copyName)+suffix)); err != nil {
		return err
	}
	return errors.Join(atomicfile.SyncDirectory(d.path(copiesDirectory)), atomicfile.SyncDirectory(d.Path))
}

// moveToCopy turns the data into a copy. That needs no room, and also works if the data cannot be read.
func (d Directory) moveToCopy(suffix string) error {
	work := d.path(copiesDirectory, moving)
	interrupted := exists(work)
	hasData := exists(d.path(appliedFile)) || exists(d.path(logFile))
	if !interrupted && !hasData {
		return nil
	}
	if err := os.MkdirAll(work, 0o700); err != nil {
		return err
	}
	for _, name := range databases {
		err := os.Rename(d.path(name), filepath.Join(work, filepath.Base(name)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("cannot keep a copy of the Raft data: %w", err)
		}
		if err := errors.Join(atomicfile.SyncDirectory(work), d.reached("moved "+name)); err != nil {
			return err
		}
	}
	return d.finishCopy(work, suffix)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func (d Directory) setAside() error {
	if err := d.moveToCopy(""); err != nil {
		return err
	}
	return d.deleteAllBut(copiesDirectory)
}

func (d Directory) checkRoom() error {
	needed := int64(spareRoom)
	for _, name := range databases {
		info, err := os.Stat(d.path(name))
		if err != nil {
			return err
		}
		needed += info.Size()
	}
	// What an interrupted copy has left is deleted first.
	left, _ := os.ReadDir(d.path(copiesDirectory, unfinished))
	for _, e := range left {
		if info, err := e.Info(); err == nil {
			needed -= info.Size()
		}
	}
	return d.requireFree(needed)
}

func (d Directory) requireFree(needed int64) error {
	var disk unix.Statfs_t
	if err := unix.Statfs(d.Path, &disk); err != nil {
		return err
	}
	if free := int64(disk.Bavail) * disk.Bsize; free < needed {
		return hints.With(
			fmt.Errorf("a copy of the Raft data needs %d MiB, and %s has %d MiB free", needed>>20, d.Path, free>>20),
			"enlarge the disk, delete older copies with imagebuild node recover discard-copies, "+
				"or recover without a copy with imagebuild node recover --no-copy")
	}
	return nil
}

func copyFile(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	return atomicfile.Write(to, 0o600, func(w io.Writer) error {
		_, err := io.Copy(w, source)
		return err
	}, atomicfile.Durable)
}

// undo leaves the copy in place, so that it can be repeated.
func (d Directory) undo(name string, noCopy bool) error {
	now, unreadable := d.readFiles()
	chosen, err := now.CopyFor(name)
	if err != nil {
		return errors.Join(err, unreadable)
	}
	differs := unreadable != nil || now.Last != chosen.Last
	keepsPresent := differs && !noCopy
	if keepsPresent && d.requireFree(chosen.Bytes+spareRoom) != nil {
		return hints.With(fmt.Errorf("%s has no room for the copy %s beside the present data", d.Path, chosen.Name),
			"enlarge the disk, or run imagebuild node recover undo --no-copy, which destroys the node's present data")
	}
	if keepsPresent || exists(d.path(copiesDirectory, moving)) {
		if err := d.moveToCopy(undoneSuffix); err != nil {
			return err
		}
	}
	// The copy may be from before a rekey. Compared with the keys that were seen since, it would seem torn.
	for _, name := range []string{"raft", appliedFile, SeenKeysFile} {
		if err := errors.Join(os.RemoveAll(d.path(name)), d.reached("deleted "+name)); err != nil {
			return err
		}
	}
	atomicfile.RemoveAbandoned(d.Path, 0)
	if err := os.Mkdir(d.path("raft"), 0o700); err != nil {
		return err
	}
	for _, name := range databases {
		if err := copyFile(d.path(copiesDirectory, chosen.Name, filepath.Base(name)), d.path(name)); err != nil {
			return err
		}
		if err := d.reached("restored " + name); err != nil {
			return err
		}
	}
	return atomicfile.SyncDirectory(d.Path)
}

func (d Directory) discard() error { return os.RemoveAll(d.path(copiesDirectory)) }
