package qemu

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
)

// Disk is the disk of one machine: a copy-on-write overlay on an image, which is never written to. It persists over reboots.
type Disk struct {
	Path   string // qcow2
	Serial string // the guest has the disk as /dev/disk/by-id/virtio-SERIAL; at most 20 characters
	// Native gives the disk logical blocks of 4,096 bytes. NewDisk sets it for an image that needs them.
	Native bool
	NVMe   bool // instead of virtio; it needs a Serial
	// Durable passes the guest's flushes on to the host's disk.
	Durable bool
}

// CopyDisk writes an image as a qcow2 file that does not depend on it. The image is raw unless its suffix names a format.
func CopyDisk(ctx context.Context, from, path string) error {
	return run(ctx, "qemu-img", "convert", "-q", "-t", "writeback", "-f", cmp.Or(driverOf(from), "raw"), "-O", "qcow2", from, path)
}

func driverOf(path string) string {
	return image.QEMUDriver(strings.TrimPrefix(filepath.Ext(path), "."))
}

func (d *Disk) cacheMode() string {
	if d.Durable {
		return "writeback"
	}
	return "unsafe"
}

// NewDisk creates in dir an empty overlay on an image (raw, qcow2, vmdk or vhd, by its suffix).
func NewDisk(ctx context.Context, dir, base string) (*Disk, error) {
	base, err := filepath.Abs(base) // a relative backing file is resolved against the directory of the overlay
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(base); errors.Is(err, fs.ErrNotExist) {
		return nil, hints.With(fmt.Errorf("no image at %s", base), "bake it with `packer build`")
	} else if err != nil {
		return nil, fmt.Errorf("read the image: %w", err)
	}
	driver := driverOf(base)
	if driver == "" {
		return nil, fmt.Errorf("boot %s: unsupported format, want raw, qcow2, vmdk or vhd", base)
	}
	file, err := os.CreateTemp(dir, "disk-*.qcow2")
	if err != nil {
		return nil, fmt.Errorf("create a disk: %w", err)
	}
	file.Close()
	disk := &Disk{Path: file.Name()}
	if err := run(ctx, "qemu-img", "create", "-q", "-f", "qcow2", "-b", base, "-F", driver, disk.Path); err != nil {
		return disk, err
	}
	disk.FindBlockSize(ctx)
	return disk, nil
}

// FindBlockSize sets Native as the disk's partition table requires.
func (d *Disk) FindBlockSize(ctx context.Context) {
	d.Native = !d.hasTableAt(ctx, 512) && d.hasTableAt(ctx, 4096)
}

// hasTableAt reports whether the header of a GPT, which is the second block of a disk, seems to begin at an offset.
func (d *Disk) hasTableAt(ctx context.Context, offset int64) bool {
	value, err := d.readByte(ctx, offset)
	return err == nil && value == 'E' // of "EFI PART"
}

// NewEmptyDisk creates a blank disk in dir.
func NewEmptyDisk(ctx context.Context, dir, serial string, bytes int64) (*Disk, error) {
	file, err := os.CreateTemp(dir, "disk-*.qcow2")
	if err != nil {
		return nil, fmt.Errorf("create a disk: %w", err)
	}
	file.Close()
	disk := &Disk{Path: file.Name(), Serial: serial}
	return disk, run(ctx, "qemu-img", "create", "-q", "-f", "qcow2", disk.Path, fmt.Sprint(bytes))
}

// Enlarge adds space to the end of a disk whose machine is off.
func (d *Disk) Enlarge(ctx context.Context, bytes int64) error {
	return run(ctx, "qemu-img", "resize", "-q", "-f", "qcow2", d.Path, fmt.Sprint("+", bytes))
}

// FlipByte inverts one byte of the disk. The image below stays as it is.
func (d *Disk) FlipByte(ctx context.Context, offset int64) error {
	value, err := d.readByte(ctx, offset)
	if err != nil {
		return err
	}
	return run(ctx, "qemu-io", "-f", "qcow2", "-c", fmt.Sprintf("write -P %d %d 1", ^value, offset), d.Path)
}

// readByte parses the dump of qemu-io: "00002000:  eb  .".
func (d *Disk) readByte(ctx context.Context, offset int64) (value byte, err error) {
	output, err := exec.CommandContext(ctx, "qemu-io", "-r", "-f", "qcow2", "-c", fmt.Sprintf("read -v %d 1", offset), d.Path).Output()
	if err != nil {
		return 0, fmt.Errorf("read byte %d of the disk: %w", offset, err)
	}
	if _, err := fmt.Sscanf(string(output), "%x: %x", new(int64), &value); err != nil {
		return 0, fmt.Errorf("read byte %d of the disk: unexpected output %q of qemu-io", offset, output)
	}
	return value, nil
}

func run(ctx context.Context, name string, arguments ...string) error {
	output, err := exec.CommandContext(ctx, name, arguments...).CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		return hints.With(err, hints.Install(name, "qemu-utils"))
	}
	if err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, bytes.TrimSpace(output))
	}
	return nil
}
