package keystore

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
)

const (
	// keyPath is a copy in memory of the key on the encrypted partition.
	keyPath = "/run/strongroom-secrets/key"
	// firstKeyPath is the key while that partition does not exist yet.
	firstKeyPath = "/run/strongroom-secrets/first-key"
	// keyFile is the key's name on the partition.
	keyFile = ".strongroom-secrets.key"

	keySize  = 32
	overhead = 28 // the nonce and the tag of AES-GCM
)

type key struct {
	id   string
	aead cipher.AEAD
}

func (k *key) encrypt(name string, content []byte) []byte {
	return k.aead.Seal(nil, nil, content, []byte(name))
}

func (k *key) decrypt(name string, content []byte) ([]byte, error) {
	return k.aead.Open(nil, nil, content, []byte(name))
}

func (s Store) key() (*key, error) {
	raw, err := readKey(s.path(keyPath))
	if errors.Is(err, fs.ErrNotExist) {
		raw, err = readKey(s.path(firstKeyPath))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrLocked
	}
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(raw)
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(append([]byte("Strongroom names a key\n"), raw...))
	return &key{id: hex.EncodeToString(sum[:8]), aead: aead}, nil
}

// Begin makes an encrypted store usable before its partition exists.
func (s Store) Begin() error {
	_, err := s.firstKey()
	return err
}

// Unlock reads the key from the encrypted partition that is mounted at directory. A partition without a key gets the key
// of [Store.Begin], or a new one.
func (s Store) Unlock(directory string) error {
	path := filepath.Join(directory, keyFile)
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		first, err := s.firstKey()
		if err != nil {
			return err
		}
		if err := writeKey(path, first); err != nil {
			return err
		}
	}
	raw, err := readKey(path)
	if err != nil {
		return err
	}
	return writeKey(s.path(keyPath), raw)
}

func (s Store) firstKey() ([]byte, error) {
	raw, err := readKey(s.path(firstKeyPath))
	if !errors.Is(err, fs.ErrNotExist) {
		return raw, err
	}
	raw = make([]byte, keySize)
	_, _ = rand.Read(raw) // It never fails.
	return raw, writeKey(s.path(firstKeyPath), raw)
}

func readKey(path string) ([]byte, error) {
	raw, err := text.ReadFileUpTo(path, keySize)
	if err != nil {
		return nil, fmt.Errorf("cannot read the key of the node's secrets: %w", err)
	}
	if len(raw) != keySize {
		return nil, fmt.Errorf("the key of the node's secrets in %s is damaged", path)
	}
	return raw, nil
}

func writeKey(path string, raw []byte) error {
	err := os.MkdirAll(filepath.Dir(path), 0o700)
	if err == nil {
		err = atomicfile.WriteFile(path, raw, 0o400, atomicfile.Durable)
	}
	if err != nil {
		return fmt.Errorf("cannot write the key of the node's secrets: %w", err)
	}
	uncache(path)
	return nil
}
