package download

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// cache has verified releases:
//
//	PRODUCT/VERSION/sums, signature    as published by the vendor
//	sha256/DIGEST/archive, PROGRAM     by the digest of the archive, as in sums
//
// Its content is not trusted: each use verifies everything again, from the signature to the program. Directories are created atomically.
type cache struct{ dir string }

const (
	sumsName      = "sums"
	signatureName = "signature"
	archiveName   = "archive"
	partialPrefix = ".partial-"
)

func (c cache) version(product, version string) string {
	return filepath.Join(c.dir, product, version)
}

func (c cache) object(digest string) string { return filepath.Join(c.dir, "sha256", digest) }

// versions lists the cached versions of a product.
func (c cache) versions(product string) ([]string, error) {
	list, err := os.ReadDir(filepath.Join(c.dir, product))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var names []string
	for _, e := range list {
		names = append(names, e.Name())
	}
	return names, err
}

// partial creates a temporary directory on the same file system; the caller removes it.
func (c cache) partial() (string, error) {
	if err := os.MkdirAll(c.dir, 0o755); err != nil {
		return "", fmt.Errorf("cannot create the cache: %w", err)
	}
	dir, err := os.MkdirTemp(c.dir, partialPrefix)
	if err != nil {
		return "", fmt.Errorf("cannot write to the cache: %w", err)
	}
	return dir, nil
}

// publish moves a directory to its final path. An existing one, which is either invalid or was just written by another build, is at from afterwards.
func (c cache) publish(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	return atomicfile.RenameDirectory(from, to, true)
}

// sweep removes the temporary directories of killed builds. No download takes as long as a day.
func (c cache) sweep() { atomicfile.RemoveAbandonedDirectories(c.dir, partialPrefix, 24*time.Hour) }

// digestOf is the SHA-256 of a file.
func digestOf(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
