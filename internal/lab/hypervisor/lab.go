// Package hypervisor keeps QEMU machines with Secure Boot and a TPM in a directory, and runs them without privileges.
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
	"os/exec"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/lab/network"
	"github.com/strongroom/strongroom/internal/lab/vm"
)

// The files of a lab, and those in the directory of each machine.
const (
	lockFile   = "lock"
	socketFile = "control"
	logFile    = "lab.log"
	portFile   = "proxy-port"

	diskFile     = "disk.qcow2"
	seedFile     = "seed.qcow2"
	firmwareFile = "firmware.fd"
	tpmDir       = "tpm"
	consoleFile  = "console.log"
)

// extraSpace is added to each disk. The files grow only as they are written.
const extraSpace = 8 << 30

// Lab is the absolute path of a directory.
type Lab string

func (l Lab) path(names ...string) string { return filepath.Join(string(l), filepath.Join(names...)) }

// Machine is a machine's place on the network.
type Machine struct {
	Name    string
	Address netip.Addr
	MAC     network.MAC
}

// Parts are what a machine is made from.
type Parts struct {
	Image          string // the absolute path of a raw disk
	Seed, Firmware []byte
}

// Check names the programs that this computer lacks.
func Check() error {
	var problems []error
	for _, needed := range [][2]string{{"qemu-system-x86_64", "qemu-system-x86"}, {"qemu-img", "qemu-utils"}, {"swtpm", "swtpm"}} {
		if _, err := exec.LookPath(needed[0]); err != nil {
			problems = append(problems, hints.With(err, hints.Install(needed[0], needed[1])))
		}
	}
	return errors.Join(problems...)
}

// Has reports whether a machine exists.
func (l Lab) Has(name string) (bool, error) {
	_, err := os.Stat(l.path(name, diskFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// Console returns the path of the file with a machine's serial console.
func (l Lab) Console(name string) string { return l.path(name, consoleFile) }

// Create makes a machine unless it exists. The disk comes last, so an interruption leaves no half of a machine.
func (l Lab) Create(ctx context.Context, name string, p Parts) error {
	if exists, err := l.Has(name); exists || err != nil {
		return err
	}
	if err := os.MkdirAll(l.path(name, tpmDir), 0o700); err != nil {
		return err
	}
	if err := atomicfile.WriteFile(l.path(name, firmwareFile), p.Firmware, 0o600, atomicfile.Durable); err != nil {
		return err
	}
	volume := l.path(name, "seed.iso")
	if err := os.WriteFile(volume, p.Seed, 0o600); err != nil {
		return err
	}
	defer os.Remove(volume)
	if err := vm.CopyDisk(ctx, volume, l.path(name, seedFile)); err != nil {
		return err
	}
	disk := vm.Disk{Path: l.path(name, diskFile+".new")}
	if err := vm.CopyDisk(ctx, p.Image, disk.Path); err != nil {
		return err
	}
	if err := disk.Enlarge(ctx, extraSpace); err != nil {
		return err
	}
	return os.Rename(disk.Path, l.path(name, diskFile))
}

// Destroy cuts a machine's power, and deletes its files.
func (l Lab) Destroy(ctx context.Context, name string) error {
	if name == "" {
		return nil
	}
	if err := l.CutPower(ctx, name); err != nil {
		return err
	}
	return os.RemoveAll(l.path(name))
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
