package atomicfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// Group replaces files that belong together, such as an archive with its checksum and signature. The file that readers look for first is added last: it is
// away while the others are replaced, so that nobody sees it with those of another version, also if the process is killed.
type Group struct{ members []*member }

type member struct {
	*File
	remove bool
	state  memberState
}

type memberState int

const (
	untouched memberState = iota
	setAside              // the old file, if any, has the name old()
	replaced
)

// old is the name of the replaced file until the others are replaced, too.
func (m *member) old() string { return m.Name() + ".old" }

// Write prepares a file.
func (g *Group) Write(path string, mode fs.FileMode, write func(io.Writer) error) error {
	m, err := g.add(path, mode)
	if err != nil {
		return err
	}
	if err := write(m.File.File); err != nil {
		return err
	}
	return m.finish()
}

// WriteFile prepares a file with this content.
func (g *Group) WriteFile(path string, content []byte, mode fs.FileMode) error {
	return g.Write(path, mode, func(w io.Writer) error { _, err := w.Write(content); return err })
}

// Remove prepares the removal of a file, if there is one. It is for a file that belongs to the replaced ones and has no successor.
func (g *Group) Remove(path string) error {
	m, err := g.add(path, 0o600)
	if err != nil {
		return err
	}
	m.remove = true
	return m.Close()
}

func (g *Group) add(path string, mode fs.FileMode) (*member, error) {
	f, err := Create(path, mode)
	if err != nil {
		return nil, err
	}
	m := &member{File: f}
	g.members = append(g.members, m)
	return m, nil
}

// Commit replaces all files, or after an error none.
func (g *Group) Commit() error {
	err := g.replace()
	if err != nil {
		err = errors.Join(err, g.restore())
	}
	g.Abort()
	return err
}

func (g *Group) replace() error {
	for _, m := range g.members {
		if info, err := os.Lstat(m.path); err == nil && info.IsDir() {
			return &fs.PathError{Op: "replace", Path: m.path, Err: syscall.EISDIR}
		}
	}
	for _, m := range slices.Backward(g.members) {
		if err := os.Rename(m.path, m.old()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		m.state = setAside
	}
	for _, m := range g.members {
		if m.remove {
			continue
		}
		if err := os.Rename(m.Name(), m.path); err != nil {
			return err
		}
		m.state = replaced
	}
	for _, m := range g.members {
		_ = os.Remove(m.old())
	}
	return nil
}

// restore undoes a part of replace.
func (g *Group) restore() error {
	var errs []error
	for _, m := range slices.Backward(g.members) {
		if m.state == replaced {
			errs = append(errs, os.Remove(m.path))
		}
	}
	for _, m := range g.members {
		if m.state == untouched {
			continue
		}
		if err := os.Rename(m.old(), m.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// Abort removes what was prepared. After Commit it does nothing.
func (g *Group) Abort() {
	for _, m := range g.members {
		m.File.Abort()
	}
	g.members = nil
}
