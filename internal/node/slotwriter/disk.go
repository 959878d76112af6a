package slotwriter

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// Disk is the whole disk with both slots.
type Disk interface {
	gpt.Device
	io.Closer
	Size() int64
	// DropCache makes the next reads come from the disk instead of the page cache.
	DropCache() error
}

// file is a block device or a regular file.
type file struct {
	*os.File
	size int64
}

// OpenFile opens a disk, which may be in use.
func OpenFile(path string) (Disk, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return file{f, size}, nil
}

func (f file) Size() int64      { return f.size }
func (f file) DropCache() error { return dropCache(f.File) }

// idleSlot is the pair of partitions that the running image does not use.
type idleSlot struct {
	Disk
	root, tree gpt.Partition
}

// withIdleSlot opens the disk for the duration of use.
func (w Writer) withIdleSlot(use func(idleSlot) error) error {
	running, err := w.Node.RootHash()
	if err != nil {
		return err
	}
	if len(running) != 64 {
		return fmt.Errorf("the running root hash %.80q is not a SHA-256", running)
	}
	disk, err := w.OpenDisk()
	if err != nil {
		return fmt.Errorf("cannot open the disk with the slots: %w", err)
	}
	defer disk.Close()
	table, err := gpt.Read(disk, disk.Size())
	if err == nil {
		err = table.PrimaryErr
	}
	if err != nil {
		return hints.With(fmt.Errorf("cannot read the partition table: %w", err), replaceHint)
	}
	rootUUID, treeUUID := gpt.RootUUIDs(running)
	root, rootFound := other(table.Primary, gpt.Partition.IsRoot, rootUUID)
	tree, treeFound := other(table.Primary, gpt.Partition.IsRootVerity, treeUUID)
	if !rootFound || !treeFound {
		return hints.With(errors.New("the disk does not consist of the running slot and an idle one"), replaceHint)
	}
	return use(idleSlot{disk, root, tree})
}

// other returns the second of exactly two partitions of a kind, if the first has the UUID.
func other(table *gpt.Copy, kind func(gpt.Partition) bool, uuid string) (gpt.Partition, bool) {
	both := slices.DeleteFunc(slices.Clone(table.Partitions), func(p gpt.Partition) bool { return !kind(p) })
	idle := slices.DeleteFunc(slices.Clone(both), func(p gpt.Partition) bool { return p.UUID == uuid })
	if len(both) != 2 || len(idle) != 1 {
		return gpt.Partition{}, false
	}
	return idle[0], true
}

func (w Writer) fitsDisk(o *Offer) error {
	return w.withIdleSlot(func(s idleSlot) error { return s.fits(o.sizes) })
}

func (s idleSlot) fits(sizes Sizes) error {
	if sizes.Root <= s.root.Size && sizes.Tree <= s.tree.Size {
		return nil
	}
	mebibytes := func(n int64) float64 { return float64(n) / (1 << 20) }
	return hints.With(fmt.Errorf("the image does not fit: its root and hash tree need %.1f and %.1f MiB, and the slot "+
		"has %.1f and %.1f MiB", mebibytes(sizes.Root), mebibytes(sizes.Tree), mebibytes(s.root.Size), mebibytes(s.tree.Size)),
		"a slot cannot grow; make the image smaller, or "+replaceHint)
}
