// Package keystore is the one place where a node keeps its own secrets from one boot to the next.
//
// The files are in [Directory], which only root can enter. In an image with encrypted data, they are encrypted with a
// key that is kept on an encrypted partition, so they are readable exactly when that partition is. The files themselves
// are not on that partition, because it belongs to the server's account, and is created only after the node has been
// configured for the first time.
//
// Somebody who can write to the disk can delete a file, bring back an earlier one, or replace the whole store. A caller
// must therefore verify what it reads before it lets that override a signed source.
package keystore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
)

const (
	// Directory contains the files. A reset and an upgrade leave it alone.
	Directory = "/var/lib/hostcheck/secrets"
	// MaxSize is the limit of one secret.
	MaxSize = 4 << 20
	// UnitPath is the unit that provides the key. Only images with encrypted data contain it.
	UnitPath = "/usr/lib/systemd/system/strongroom-secrets@.service"
)

// ErrLocked means that the node cannot tell whether it has a secret. The caller must not make a new one in its place.
var ErrLocked = errors.New("the node's secrets are locked, because its encrypted partitions are not open")

// Store is the store of the node whose file system begins at Root.
type Store struct {
	Root string // "/" on a node
}

// Encrypted reports whether the image encrypts the secrets. It knows nothing of a cloud's encrypted volumes.
func (s Store) Encrypted() bool {
	_, err := os.Stat(s.path(UnitPath))
	return !errors.Is(err, fs.ErrNotExist)
}

// Persistent reports whether the secrets would survive a power cut now. On the first boot with encrypted data, that is
// so only once the partitions exist. What was written before then becomes persistent by itself.
func (s Store) Persistent() bool {
	_, err := os.Stat(s.path(keyPath))
	return err == nil || !s.Encrypted()
}

// Read returns a secret. The error is [fs.ErrNotExist] if there is none, or [ErrLocked].
func (s Store) Read(name string) ([]byte, error) {
	path, k, err := s.locate(name)
	if err != nil {
		return nil, err
	}
	if err := refuseNewer(path); err != nil {
		return nil, err
	}
	content, err := text.ReadFileUpTo(path, MaxSize+overhead)
	if err == nil && k != nil {
		content, err = k.decrypt(name, content)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the node's secret %s: %w", name, err)
	}
	return content, nil
}

// Write replaces a secret atomically and durably. Values that must change together belong in one secret.
func (s Store) Write(name string, content []byte) error {
	path, k, err := s.locate(name)
	if err != nil {
		return err
	}
	if err := refuseNewer(path); err != nil {
		return err
	}
	if len(content) > MaxSize {
		return fmt.Errorf("the node's secret %s is larger than %d MiB", name, MaxSize>>20)
	}
	if k != nil {
		content = k.encrypt(name, content)
	}
	err = s.makeDirectory()
	if err == nil {
		err = atomicfile.WriteFile(path, content, 0o600, atomicfile.Durable)
	}
	if err != nil {
		return fmt.Errorf("cannot write the node's secret %s: %w", name, err)
	}
	uncache(path)
	return nil
}

// Remove deletes a secret durably, if it exists. Its blocks are not overwritten.
func (s Store) Remove(name string) error {
	path, _, err := s.locate(name)
	if err != nil {
		return err
	}
	err = os.Remove(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot remove the node's secret %s: %w", name, err)
	}
	return atomicfile.SyncDirectory(s.path(Directory))
}

// locate returns the file of a secret, and its key, which is nil without encryption.
func (s Store) locate(name string) (string, *key, error) {
	if valid, _ := regexp.MatchString(`^[a-z0-9][a-z0-9.-]*$`, name); !valid {
		return "", nil, fmt.Errorf("%q is not a name for a secret", name)
	}
	path := filepath.Join(s.path(Directory), name)
	if !s.Encrypted() {
		return path, nil, nil
	}
	k, err := s.key()
	if err != nil {
		return "", nil, err
	}
	// An interrupted first boot loses its key. With another key, its files are absent instead of damaged.
	return path + "@" + k.id, k, nil
}

func (s Store) makeDirectory() error {
	parent := filepath.Dir(s.path(Directory))
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return err
	}
	if err := os.MkdirAll(s.path(Directory), 0o700); err != nil {
		return err
	}
	return atomicfile.SyncDirectory(parent)
}

func (s Store) path(p string) string { return filepath.Join("/", s.Root, p) }
