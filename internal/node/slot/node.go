package slot

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
)

// Node is a running node with two slots.
type Node struct {
	Root string // of its file system; empty on the node itself
	// Before is called before each write, and an error stops the step there. Tests cut the power with it.
	Before func(write string) error
}

func (n Node) path(name string) string { return filepath.Join(n.Root, name) }

func (n Node) read(name string) ([]byte, error) {
	return text.ReadFileUpTo(n.path(name), slotstate.MaxSize)
}

// HasSlots reports whether the running image was baked with two slots.
func (n Node) HasSlots() bool {
	_, err := os.Stat(n.path(slotstate.ServerPath))
	return err == nil
}

// State reads what the node remembers. It needs neither a lock nor the EFI system partition.
func (n Node) State() (slotstate.State, error) { return slotstate.Read(n.read) }

// RootHash returns the root hash of the running image.
func (n Node) RootHash() (string, error) {
	line, err := n.read("/proc/cmdline")
	if err != nil {
		return "", err
	}
	hash := slotstate.RootHash(strings.Fields(string(line)))
	if len(hash) < hashLength {
		return "", errors.New("the kernel's command line contains no root hash")
	}
	return hash, nil
}

// step is one change of the slots, under their lock.
type step struct {
	Node
	running string // root hash
	state   slotstate.State
	damage  error // why the state could not be read; it is empty then
	lock    *os.File
}

// begin waits for the lock, which no step holds for longer than a few writes.
func (n Node) begin() (*step, error) {
	running, err := n.RootHash()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(n.path(slotstate.Directory), 0o755); err != nil {
		return nil, err
	}
	lock, err := os.OpenFile(n.path(slotstate.Directory+"/lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	for range wait.Every(20 * time.Millisecond).For(30 * time.Second).Attempts(context.Background()) {
		err = filelock.Try(lock)
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			break
		}
	}
	if err != nil {
		lock.Close()
		return nil, fmt.Errorf("cannot lock %s: %w", lock.Name(), err)
	}
	s := &step{Node: n, running: running, lock: lock}
	s.state, s.damage = n.State()
	return s, nil
}

// change runs a step that needs a readable state.
func (n Node) change(run func(*step) error) error {
	s, err := n.begin()
	if err != nil {
		return err
	}
	defer s.lock.Close()
	if s.damage != nil {
		return s.damage
	}
	return run(s)
}

func (s *step) write(what string, do func() error) (err error) {
	if s.Before != nil {
		err = s.Before(what)
	}
	if err == nil {
		err = do()
	}
	if err != nil {
		return fmt.Errorf("cannot %s: %w", what, err)
	}
	return nil
}

func (s *step) save() error {
	return s.write("write "+slotstate.Path, func() error {
		return slotstate.Format.WriteFile(s.path(slotstate.Path), s.state, 0o644)
	})
}

func (s *step) file(name string) string { return s.path(EntriesDir + "/" + name) }

// rename flushes the file too, because FAT stores a file's size and first cluster in its directory entry.
func (s *step) rename(from, to string) error {
	return s.write("rename "+from+" to "+to+" in "+EntriesDir, func() error {
		if err := os.Rename(s.file(from), s.file(to)); err != nil {
			return err
		}
		f, err := os.Open(s.file(to))
		if err != nil {
			return err
		}
		return errors.Join(f.Sync(), f.Close(), atomicfile.SyncDirectory(s.path(EntriesDir)))
	})
}

func (s *step) remove(name string) error {
	return s.write("remove "+name+" from "+EntriesDir, func() error {
		if err := os.Remove(s.file(name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		return atomicfile.SyncDirectory(s.path(EntriesDir))
	})
}

// entries returns the entry of the running image and those of other images. If an interrupted rename has left the
// running image with two names, the permanent one counts. The other is never removed: both may share their blocks.
func (s *step) entries() (own entry, others []entry, err error) {
	files, err := os.ReadDir(s.path(EntriesDir))
	if err != nil {
		return entry{}, nil, fmt.Errorf("cannot read the EFI system partition: %w", err)
	}
	for _, f := range files {
		switch e, ok := parseEntry(f.Name()); {
		case !ok:
		case !e.of(s.running):
			others = append(others, e)
		case own.number == 0 || e.counter == "":
			own = e
		}
	}
	if own.number == 0 {
		return entry{}, nil, fmt.Errorf("%s has no entry of the running image", EntriesDir)
	}
	return own, others, nil
}

// removeAll removes the entries that match.
func (s *step) removeAll(entries []entry, match func(entry) bool) error {
	for _, e := range entries {
		if match(e) {
			if err := s.remove(e.name()); err != nil {
				return err
			}
		}
	}
	return nil
}

// forget removes an image from the bad ones.
func (s *step) forget(rootHash string) {
	s.state.Failed = slices.DeleteFunc(s.state.Failed, func(f slotstate.Failure) bool { return f.RootHash == rootHash })
	if s.state.FellBack == rootHash {
		s.state.FellBack = ""
	}
}
