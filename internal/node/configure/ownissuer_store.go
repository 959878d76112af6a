package configure

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/keystore"
)

// keyringLockPath keeps a run and a renewal from overwriting each other's keys.
const keyringLockPath = "/run/hostcheck/keyring.lock"

// keyringStore keeps the keys and certificates of a node with issuer "cluster".
type keyringStore struct {
	root string
	log  *slog.Logger
}

// lock holds the lock until the file is closed.
func (s keyringStore) lock(ctx context.Context) (*os.File, error) {
	path := filepath.Join(s.root, keyringLockPath)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	lock, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	err = wait.Every(100*time.Millisecond).For(readTimeout).Retry(ctx, func() error { return filelock.Try(lock) })
	if err != nil {
		lock.Close()
		return nil, fmt.Errorf("cannot lock %s: %w", keyringLockPath, err)
	}
	return lock, nil
}

// read begins anew if the keyring is damaged, so that an operator can give the node another certificate.
func (s keyringStore) read(ctx context.Context) (keyring.Keyring, error) {
	content, err := keystore.Store{Root: s.root}.Read(keyring.Secret)
	if errors.Is(err, fs.ErrNotExist) {
		return keyring.Keyring{}, nil
	}
	if _, cannotOpen := errors.AsType[*fs.PathError](err); cannotOpen || errors.Is(err, keystore.ErrLocked) {
		return keyring.Keyring{}, fmt.Errorf("cannot read the node's key: %w", err)
	}
	var ring keyring.Keyring
	if err == nil {
		ring, err = keyring.Decode(content)
	}
	if errors.Is(err, stored.ErrNewer) {
		return keyring.Keyring{}, fmt.Errorf("cannot read the node's key: %w", err)
	}
	if err != nil {
		s.log.ErrorContext(ctx, "the node's stored key is damaged, so it makes a new one", "error", err)
		return keyring.Keyring{}, nil
	}
	return ring, nil
}

func (s keyringStore) write(ring keyring.Keyring) error {
	store := keystore.Store{Root: s.root}
	previous, _ := store.Read(keyring.Secret) // A damaged keyring is replaced.
	content, err := ring.Replace(previous)
	if err == nil {
		err = store.Write(keyring.Secret, content.Reveal())
	}
	if err != nil {
		return fmt.Errorf("cannot keep the node's key: %w", err)
	}
	return nil
}
