// Package hypervisor keeps machines in a directory, and runs them without privileges. A machine is a container, or a QEMU
// machine with Secure Boot and a TPM.
//
// A background process owns the network and the machines that are on, and they lose their power when it ends. Unlike the
// machines of package supervisor, they keep their files then.
package hypervisor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/platform/lab/container"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
)

// The files of a lab, and those in the directory of each machine.
const (
	lockFile   = "lock"
	socketFile = "control"
	logFile    = "lab.log"
	portFile   = "proxy-port"
	rootsDir   = "roots"

	consoleFile = "console.log"
)

// Lab is the absolute path of a directory.
type Lab string

func (l Lab) path(names ...string) string { return filepath.Join(string(l), filepath.Join(names...)) }

// Machine is a machine's place on the network.
type Machine struct {
	Name    string
	Address netip.Addr
	MAC     network.MAC
	Alone   bool // It is the only machine of its lab, so it may use all processors.
}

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

// socketIn avoids the limit of 107 bytes for the path of a socket.
func socketIn(dir *os.File) string { return fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), socketFile) }
