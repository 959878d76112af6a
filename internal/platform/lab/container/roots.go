package container

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// Roots are the unpacked roots of images. Machines with the same image share its files, and so its pages in memory.
// Nothing that an earlier process has left in the directory is trusted.
type Roots struct {
	dir   string
	mu    sync.Mutex
	users map[string]int // by the root hash of each complete root
}

// NewRoots uses a directory, which need not exist, and must allow programs to run.
func NewRoots(dir string) *Roots { return &Roots{dir: dir, users: map[string]int{}} }

// Close deletes the directory. No machine may run any more.
func (r *Roots) Close() error { return os.RemoveAll(r.dir) }

// acquire verifies a root on a machine's disk, and returns the directory with its files.
func (r *Roots) acquire(ctx context.Context, m Machine, rootHash string) (string, error) {
	d, err := m.openDisk()
	if err != nil {
		return "", err
	}
	defer d.Close()
	partition, err := d.verifiedRoot(ctx, rootHash)
	if err != nil {
		return "", err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	root := filepath.Join(r.dir, rootHash)
	if _, isUnpacked := r.users[rootHash]; !isUnpacked {
		if err := r.deleteUnused(); err != nil {
			return "", err
		}
		err := run(ctx, "unsquashfs", "-quiet", "-no-progress", "-offset", fmt.Sprint(partition.Start), "-dest", root, d.Name())
		if err != nil {
			return "", err
		}
	}
	r.users[rootHash]++
	return root, nil
}

func (r *Roots) release(rootHash string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.users[rootHash]--
}

func (r *Roots) deleteUnused() error {
	if err := os.MkdirAll(r.dir, 0o700); err != nil {
		return err
	}
	entries, err := os.ReadDir(r.dir)
	errs := []error{err}
	for _, e := range entries {
		if r.users[e.Name()] == 0 {
			delete(r.users, e.Name())
			errs = append(errs, os.RemoveAll(filepath.Join(r.dir, e.Name())))
		}
	}
	return errors.Join(errs...)
}
