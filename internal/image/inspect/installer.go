package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/disk/fat"
	"github.com/strongroom/strongroom/internal/image/inspect/disk"
	"github.com/strongroom/strongroom/internal/image/inspect/iso"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node/install"
)

const formatISO = "iso"

func isISO(name string) bool {
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	return iso.Detect(f)
}

// medium inspects an ISO: its installer, the root in the installer, and the image that it would write.
func (in *inspector) medium(ctx context.Context, name string) error {
	in.Image.Format = formatISO
	path, program, err := in.openInstaller(name)
	in.result("image", "", err, "an ISO that boots with UEFI")
	if err != nil {
		return nil
	}
	if info, err := os.Stat(name); err == nil {
		in.Image.Size = info.Size()
	}
	in.kernel(path, program)
	if len(in.kernels) > 0 {
		in.embeddedRoot(in.kernels[0])
		order, err := installs(ctx, in.kernels[0])
		in.Image.Disk = order.Image.Disk
		in.result("installer", path, err, "contains the image that its command line names, and writes it to the disk %s",
			order.Disk.String())
	}
	in.contents(ctx)
	return ctx.Err()
}

// openInstaller returns the only program of an ISO, and its path in the EFI system partition.
func (in *inspector) openInstaller(name string) (string, *io.SectionReader, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", nil, err
	}
	in.closers = append(in.closers, f)
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return "", nil, err
	}
	esp, err := iso.ESP(f, size)
	if err != nil {
		return "", nil, err
	}
	files, err := fat.Read(esp, esp.Size())
	if err != nil {
		return "", nil, err
	}
	if len(files.Files) != 1 || !strings.HasPrefix(files.Files[0].Path, "EFI/BOOT/BOOT") {
		return "", nil, errors.New("the EFI system partition must contain the installer in /EFI/BOOT and no other file")
	}
	return "/" + files.Files[0].Path, files.Files[0].Reader(), nil
}

// installs returns the order of an installer, after it has put the image together as the installer will.
func installs(ctx context.Context, k *kernel) (install.Order, error) {
	order, _, err := install.FromCommandLine(k.CommandLine)
	if err != nil {
		return order, err
	}
	initrd, members, err := k.archive()
	if err != nil {
		return order, err
	}
	var parts []io.Reader
	for _, name := range []string{netboot.HeadFile, netbootRoot, netbootHashes} {
		m, ok := members[name]
		if !ok {
			return order, fmt.Errorf("the initrd has no %s", name)
		}
		parts = append(parts, io.NewSectionReader(initrd, m.at, m.size))
	}
	image, err := install.Join(parts[0], parts[1], parts[2])
	if err != nil {
		return order, err
	}
	sum, _, err := digest.Of(ctx, io.LimitReader(image, order.Image.Size+1))
	if err == nil && sum != order.Image.SHA256 {
		err = fmt.Errorf("the image has SHA-256 %s, want %s as on the command line", sum, order.Image.SHA256)
	}
	return order, err
}

// installsDisk verifies the ISO beside a disk: its installer is the bake's, and writes this disk.
func (in *inspector) installsDisk(ctx context.Context, name string, d *disk.Disk) error {
	path, program, err := in.openInstaller(name)
	if err != nil {
		return err
	}
	k := &kernel{Kernel: Kernel{Path: formatISO + ":" + path}, file: program, text: map[string]string{}}
	if err := k.read(); err != nil {
		return err
	}
	in.signature(k)
	in.measurements(k)
	order, err := installs(ctx, k)
	if err != nil {
		return err
	}
	sum, _, err := digest.Of(ctx, io.NewSectionReader(d, 0, order.Image.Size))
	if err == nil && sum != order.Image.SHA256 {
		err = errors.New("the ISO installs another disk")
	}
	return err
}
