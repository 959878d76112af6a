package keyshares

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
)

// KeptDirectory contains the envelopes that their owners have not fetched. A reset of the node leaves it alone, because
// it may contain the only copies.
const KeptDirectory = "/var/lib/hostcheck/shares"

const envelopeSuffix = ".json"

// Folder is a directory with one file for each envelope.
type Folder string

// Kept returns the folder of the node below root.
func Kept(root string) Folder { return Folder(filepath.Join(root, KeptDirectory)) }

// Path returns the file of an envelope.
func (f Folder) Path(e Envelope) string { return filepath.Join(string(f), e.FileName()) }

// List returns the envelopes, the oldest first. With an error, it still returns those that can be read.
func (f Folder) List() ([]Envelope, error) { return f.list(envelopeSuffix) }

func (f Folder) list(suffix string) ([]Envelope, error) {
	entries, err := os.ReadDir(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	errs := []error{err}
	var all []Envelope
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), ".") || filepath.Ext(entry.Name()) != suffix {
			continue
		}
		e, err := ReadEnvelope(filepath.Join(string(f), entry.Name()))
		if err == nil {
			all = append(all, e)
		} else if !errors.Is(err, fs.ErrNotExist) { // Its owner may have fetched it just now.
			errs = append(errs, err)
		}
	}
	slices.SortStableFunc(all, func(a, b Envelope) int { return a.Made.Compare(b.Made) })
	return all, errors.Join(errs...)
}

// ReadEnvelope reads the envelope in a file.
func ReadEnvelope(path string) (Envelope, error) {
	content, err := text.ReadFileUpTo(path, MaxEnvelope)
	if err != nil {
		return Envelope{}, err
	}
	e, err := ParseEnvelope(content)
	if err != nil {
		return Envelope{}, fmt.Errorf("read %s: %w", path, err)
	}
	e.File = path
	return e, nil
}

// Put writes an envelope so that it survives a power cut, and reads it back.
func (f Folder) Put(e Envelope) error { return f.put(e, f.Path(e)) }

func (f Folder) put(e Envelope, path string) error {
	if err := e.Validate(); err != nil {
		return fmt.Errorf("save a secret: %w", err)
	}
	content, err := e.Bytes()
	if err == nil {
		err = f.Make()
	}
	if err == nil {
		err = atomicfile.WriteFile(path, content, 0o600, atomicfile.Durable)
	}
	if err == nil {
		_, err = ReadEnvelope(path)
	}
	if err != nil {
		return fmt.Errorf("save %s: %w", e, err)
	}
	return nil
}

// Make creates the directory and its parents, so that they survive a power cut.
func (f Folder) Make() error {
	directory := string(f)
	_, err := os.Stat(directory)
	parent := filepath.Dir(directory)
	if !errors.Is(err, fs.ErrNotExist) || parent == directory {
		return err
	}
	if err := Folder(parent).Make(); err != nil {
		return err
	}
	if err := os.MkdirAll(directory, 0o700); err != nil {
		return err
	}
	return atomicfile.SyncDirectory(parent)
}

// Remove deletes an envelope, if it is there.
func (f Folder) Remove(e Envelope) error {
	if err := os.Remove(f.Path(e)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
