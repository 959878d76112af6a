package container

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// The files of a machine. The scripts use these names too.
const (
	diskFile = "disk.raw"
	seedFile = "seed.iso"
	idFile   = "machine-id"
	espDir   = "efi" // the files of the EFI system partition, which only root could mount
)

// Machine is the absolute path of the directory with all that a container stores. Its last element is the host name.
type Machine string

// Path returns where the host finds a file of the container's /var or /efi.
func (m Machine) Path(name string) string { return filepath.Join(string(m), name) }

// Exists reports whether the machine has been created.
func (m Machine) Exists() (bool, error) {
	_, err := os.Stat(m.Path(idFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// Create makes a machine from a raw disk and the volume of a seed, unless it exists. The id comes last, so an
// interruption leaves no half of a machine.
func (m Machine) Create(ctx context.Context, image string, seed []byte) error {
	if exists, err := m.Exists(); exists || err != nil {
		return err
	}
	if err := os.MkdirAll(m.Path(espDir), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(m.Path(seedFile), seed, 0o600); err != nil {
		return err
	}
	if err := run(ctx, "cp", "--sparse=always", "--no-preserve=mode", "--", image, m.Path(diskFile)); err != nil {
		return err
	}
	if err := m.unpackESP(ctx); err != nil {
		return fmt.Errorf("%s: %w", image, err)
	}
	if err := run(ctx, "find", string(m), "-exec", "sync", "--", "{}", "+"); err != nil {
		return err
	}
	return atomicfile.WriteFile(m.Path(idFile), []byte(uuid.NewString()), 0o600, atomicfile.Durable)
}

// Reseed replaces the seed of a machine that is off.
func (m Machine) Reseed(seed []byte) error {
	return atomicfile.WriteFile(m.Path(seedFile), seed, 0o600, atomicfile.Durable)
}
