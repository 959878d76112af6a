package raftdata

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/server"
)

// The files of a server, relative to its data directory.
const (
	appliedFile = server.DatabaseFile
	logFile     = "raft/raft.db"
	peersFile   = "raft/peers.json"
	// leftOutFile is ours, and contains [State.LeftOut].
	leftOutFile = "raft/left-out.json"
)

// Directory is the data directory of a server.
type Directory struct {
	Path string
	Now  func() time.Time
	// Reached is called between two changes. An error ends the step there, like a power cut. It is nil outside tests.
	Reached func(point string) error
}

// Do does one step, and returns the state after it.
func (d Directory) Do(q Request) (State, error) {
	var err error
	switch q.Step {
	case Inspect:
	case ReadKeys:
		return d.examineKeys(q.Announce)
	case Recover:
		err = d.whileStopped(func() error { return d.recover(q.Peers, q.NoCopy) })
	case Undo:
		err = d.whileStopped(func() error { return d.undo(q.Copy, q.NoCopy) })
	case Discard:
		err = d.discard()
	case Forget:
		return State{}, d.forget()
	case Destroy:
		err = d.whileStopped(func() error { return d.deleteAllBut() })
	case SetAside:
		err = d.whileStopped(d.setAside)
	default:
		err = fmt.Errorf("unknown step %.40q", q.Step)
	}
	if err != nil {
		return State{}, err
	}
	return d.inspect()
}

func (d Directory) path(name ...string) string {
	return filepath.Join(append([]string{d.Path}, name...)...)
}

func (d Directory) reached(point string) error {
	if d.Reached == nil {
		return nil
	}
	return d.Reached(point)
}

func (d Directory) inspect() (State, error) {
	s, err := d.readFiles()
	if err == nil && s.Last.Index > 0 && !copied(s) {
		if err := d.checkRoom(); err != nil {
			s.NoRoom, s.NoRoomHint = hints.Line(err), hints.Of(err)
		}
	}
	return s, err
}

// copied reports whether the data is still what the last recovery has copied, because peers.json is pending.
func copied(s State) bool {
	return s.Pending && slices.ContainsFunc(s.Copies, func(c Copy) bool { return c.Last == s.Last })
}

func (d Directory) readFiles() (s State, err error) {
	if s.Copies, err = d.copies(); err != nil {
		return s, err
	}
	if err := errors.Join(d.read(appliedFile, &s, readApplied), d.read(logFile, &s, readLog)); err != nil {
		return s, err
	}
	s.LeftOut = d.leftOut()
	peers, err := text.ReadFile(d.path(peersFile))
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	s.Pending = true
	s.Members = nil
	if err == nil {
		err = json.Unmarshal(peers, &s.Members)
	}
	if err != nil {
		return s, fmt.Errorf("read %s: %w", d.path(peersFile), err)
	}
	return s, nil
}

func (d Directory) read(name string, s *State, read func(bolt, *State) error) error {
	f, err := os.Open(d.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	if err := readDatabase(f, s, read); err != nil {
		return fmt.Errorf("read %s: %w", f.Name(), err)
	}
	return nil
}

// whileStopped calls change with the lock that a server holds for as long as it runs.
func (d Directory) whileStopped(change func() error) error {
	f, err := os.Open(d.path(appliedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return change()
	}
	if err != nil {
		return err
	}
	defer filelock.Release(f)
	if err := filelock.Try(f); err != nil {
		return hints.With(fmt.Errorf("the server is still running: cannot lock %s: %w", f.Name(), err), "try again")
	}
	return change()
}

func (d Directory) recover(peers []Peer, noCopy bool) error {
	before, err := d.inspect()
	switch {
	case err != nil:
		return err
	case before.Last.Index == 0:
		return errors.New("the server has no Raft data")
	case len(peers) == 0:
		return errors.New("a recovery needs at least one peer")
	}
	if !noCopy && !copied(before) {
		if err := d.keepCopy(); err != nil {
			return err
		}
	}
	if err := d.reached("copied"); err != nil {
		return err
	}
	if err := leftOutFormat.WriteFile(d.path(leftOutFile), before.Leaving(peers), 0o600); err != nil {
		return err
	}
	// Vault's community edition stays sealed if peers.json contains a non-voter, and older clients send them.
	voters := slices.Clone(peers)
	for i := range voters {
		voters[i].NonVoter = false
	}
	return d.write(peersFile, voters)
}

var leftOutFormat = stored.Format[map[string]Position]{Schema: "strongroom.left-out/v1", Implicit: true}

// leftOut returns nothing if the record is missing or damaged. A client then assumes less about the other nodes' logs.
func (d Directory) leftOut() map[string]Position {
	record, _ := leftOutFormat.ReadFile(d.path(leftOutFile))
	return record
}

func (d Directory) write(name string, value any) error {
	content, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(d.path(name), content, 0o600, atomicfile.Durable)
}

// deleteAllBut deletes everything that the server has written, and the copies unless their directory is spared.
func (d Directory) deleteAllBut(spared ...string) error {
	if err := d.forget(); err != nil {
		return err
	}
	entries, err := os.ReadDir(d.Path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name() == "lost+found" || slices.Contains(spared, e.Name()) {
			continue
		}
		if err := errors.Join(os.RemoveAll(d.path(e.Name())), d.reached("deleted "+e.Name())); err != nil {
			return err
		}
	}
	return atomicfile.SyncDirectory(d.Path)
}
