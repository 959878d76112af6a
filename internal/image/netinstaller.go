package image

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/image/installerfs"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node/install"
)

// Files in the work directory.
const (
	installerInitrd = "installer.img"
	packedDisk      = "disk.img.zst"
)

// onScreen shows the kernel's messages on the screen too. It comes first, because the last console is the main one.
const onScreen = "console=tty0 "

// planInstaller writes the parts of a bundle that installs the image, and describes its unified kernel image. That
// contains a small part of the image, and the digest of the disk that it downloads.
func (a *Assembly) planInstaller(ctx context.Context) (uki, error) {
	var packing errgroup.Group
	packing.Go(func() error {
		if err := a.packInstallerFiles(ctx); err != nil {
			return fmt.Errorf("cannot pack the installer: %w", err)
		}
		return nil
	})
	packing.Go(func() error {
		if err := a.packDisk(); err != nil {
			return fmt.Errorf("cannot compress the disk to install: %w", err)
		}
		return nil
	})
	if err := packing.Wait(); err != nil {
		return uki{}, err
	}
	image, err := a.installed(ctx)
	if err != nil {
		return uki{}, fmt.Errorf("cannot hash the disk to install: %w", err)
	}
	settings := a.spec.Netboot
	order := install.Order{Image: image, VLAN: settings.InstallVLAN}
	if order.Disk, err = install.ParseDisk(settings.InstallDisk); err != nil {
		return uki{}, err
	}
	if order.URL, err = install.ImageURL(settings.InstallURL, netboot.NameOf(netboot.Disk, image.SHA256)); err != nil {
		return uki{}, err
	}
	line := onScreen + a.result.CommandLine + " " + order.Arguments()
	return uki{name: netbootUKI, commandLine: line, initrd: []string{installerInitrd, netbootRoot}, noSecrets: true}, nil
}

func (a *Assembly) packInstallerFiles(ctx context.Context) error {
	tree, err := a.box.files.OpenRoot(treeDir)
	if err != nil {
		return err
	}
	defer tree.Close()
	files, err := installerfs.Select(installerfs.Image{
		Files:   tree.FS(),
		Release: a.kernel.release,
		Triplet: architectures[a.spec.Architecture].triplet,
		Firmware: func(modules []string) ([]string, error) {
			argv := append([]string{"modinfo", "--field=firmware"}, modules...)
			names, err := a.box.output(a.box.chroot(ctx, treeDir, argv...))
			return strings.Fields(string(names)), err
		},
	})
	if err != nil {
		return err
	}
	first, err := a.box.files.Create(installerInitrd)
	if err != nil {
		return err
	}
	defer first.Close()
	second, err := a.box.files.Create(netbootRoot)
	if err != nil {
		return err
	}
	return errors.Join(files.Write(ctx, first, second), first.Close(), second.Close())
}

func (a *Assembly) packDisk() error {
	in, size, err := a.openInstalled()
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := a.box.files.Create(packedDisk)
	if err != nil {
		return err
	}
	return errors.Join(install.Pack(out, io.NewSectionReader(in, 0, size)), out.Close())
}

// stageDisks puts the disk to install into the bundle, as it is and compressed.
func (a *Assembly) stageDisks(ctx context.Context, dir string) ([]netboot.File, error) {
	disk, err := a.stageInstalled(ctx, dir)
	if err != nil {
		return nil, err
	}
	name := disk.Name + install.PackedSuffix
	packed, err := a.copyOut(ctx, packedDisk, filepath.Join(dir, name))
	if err != nil {
		return nil, err
	}
	return []netboot.File{disk, {Role: netboot.PackedDisk, Name: name, Size: packed.Size, SHA256: packed.SHA256}}, nil
}

// openInstalled opens the disk, and returns the size of the part to install: up to the end of its content.
func (a *Assembly) openInstalled() (*os.File, int64, error) {
	f, err := a.box.files.Open(diskName(FormatRaw))
	if err != nil {
		return nil, 0, err
	}
	return f, a.disk.content, nil
}

func (a *Assembly) installed(ctx context.Context) (install.Image, error) {
	sum, err := a.digests.content.get(ctx)
	return install.Image{SHA256: sum, Size: a.disk.content, Disk: a.disk.size, Block: a.result.BlockSize}, err
}

// stageInstalled copies the disk to install into the bundle.
func (a *Assembly) stageInstalled(ctx context.Context, dir string) (netboot.File, error) {
	in, size, err := a.openInstalled()
	if err != nil {
		return netboot.File{}, err
	}
	defer in.Close()
	out, err := os.CreateTemp(dir, ".disk-")
	if err != nil {
		return netboot.File{}, err
	}
	defer out.Close()
	if err := copySparse(ctx, out, in, size); err != nil {
		return netboot.File{}, err
	}
	sum, err := a.digests.content.get(ctx)
	if err != nil {
		return netboot.File{}, err
	}
	name := netboot.NameOf(netboot.Disk, sum)
	if err := out.Chmod(0o644); err != nil {
		return netboot.File{}, err
	}
	if err := os.Rename(out.Name(), filepath.Join(dir, name)); err != nil {
		return netboot.File{}, err
	}
	return netboot.File{Role: netboot.Disk, Name: name, Size: size, SHA256: sum}, out.Close()
}
