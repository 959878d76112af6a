package image

import (
	"context"
	"fmt"
	"os"
)

// RootFilesystem packs the finished tree into a squashfs with zstd at level 3: see docs/development/code.md#design-decisions.
func (a *Assembly) RootFilesystem(ctx context.Context) error {
	return a.step(ctx, stepRootFilesystem, stepFinalize, func(ctx context.Context) error {
		err := a.box.run(a.box.command(ctx, rootFilesystemArgs(a.box.path(treeDir), a.box.path("root.squashfs"), a.spec.Epoch.Unix())...))
		if err != nil {
			return fmt.Errorf("cannot create the root file system: %w", err)
		}
		if err := padTo(a.box.files, "root.squashfs", verityBlock); err != nil {
			return err
		}
		a.startScan(ctx)
		return nil
	})
}

// rootFilesystemArgs returns the command line of mksquashfs, for a reproducible output. Extended attributes are left out, since they would be
// file capabilities, which are as dangerous as set-id bits.
func rootFilesystemArgs(tree, out string, epoch int64) []string {
	return []string{
		"mksquashfs", tree, out, "-noappend", "-no-progress", "-quiet", "-no-xattrs", "-exports",
		"-comp", "zstd", "-Xcompression-level", "3", "-b", "128K",
		"-mkfs-time", fmt.Sprint(epoch), "-all-time", fmt.Sprint(epoch),
	}
}

// padTo pads a file with zeros to a multiple of the block size.
func padTo(root *os.Root, name string, block int64) error {
	f, err := root.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	st, err := f.Stat()
	if err != nil {
		return err
	}
	return f.Truncate(alignUp(st.Size(), block))
}

func alignUp(n, block int64) int64 { return (n + block - 1) / block * block }
