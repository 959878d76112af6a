// Package hypervisor keeps machines in a directory, and runs them without privileges. A machine is a container, or a QEMU
// machine with Secure Boot and a TPM.
//
// The machines run in a background process, the supervisor. They lose their power when it ends, and keep their files. Commands
// connect to its socket in the directory. Each connection carries one [Request], and its [Reply].
package hypervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/platform/lab/container"
)

// The files of a lab, and those in the directory of each machine.
const (
	lockFile   = "lock"
	portFile   = "proxy-port"
	socketFile = "control"
	logFile    = "lab.log"
	rootsDir   = "roots"
	// entrancePrefix begins the name of the file with the port of an entrance.
	entrancePrefix = "port-to-"

	consoleFile = "console.log"
)

// Lab is the absolute path of a directory.
type Lab string

func (l Lab) path(names ...string) string { return filepath.Join(string(l), filepath.Join(names...)) }

// Has reports whether a machine exists.
func (l Lab) Has(name string) (bool, error) {
	_, err := os.Stat(l.path(name, diskFile))
	if errors.Is(err, fs.ErrNotExist) {
		return l.Container(name).Exists()
	}
	return err == nil, err
}

// Console returns the path of the file with a machine's serial console.
func (l Lab) Console(name string) string { return l.path(name, consoleFile) }

// Reseed cuts a machine's power, and replaces its seed.
func (l Lab) Reseed(ctx context.Context, name string, seed []byte) error {
	exists, err := l.Has(name)
	if err != nil || !exists {
		return cmp.Or(err, fmt.Errorf("the machine %s is gone", name))
	}
	if err := l.CutPower(ctx, name); err != nil {
		return err
	}
	isContainer, err := l.Container(name).Exists()
	if err != nil {
		return err
	}
	if isContainer {
		return l.Container(name).Reseed(seed)
	}
	_, noCredentials := os.Stat(l.path(name, credentialsFile))
	return l.writeSeed(ctx, name, Parts{Seed: seed, SeedAsCredentials: noCredentials == nil})
}

// Destroy cuts a machine's power, and deletes its files.
func (l Lab) Destroy(ctx context.Context, name string) error {
	if name == "" {
		return nil
	}
	if err := l.CutPower(ctx, name); err != nil {
		return err
	}
	return container.RemoveAll(ctx, l.path(name))
}

// lock fails with EWOULDBLOCK while the background process runs.
func (l Lab) lock() (*os.File, error) {
	file, err := os.OpenFile(l.path(lockFile), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := filelock.Try(file); err != nil {
		file.Close()
		return nil, fmt.Errorf("lock the lab in %s: %w", l, err)
	}
	return file, nil
}
