package container

import (
	"context"
	"debug/pe"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/disk/verity"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/node/slot"
)

// disk is a machine's open disk.
type disk struct {
	*os.File
	partitions []gpt.Partition
}

func (m Machine) openDisk() (disk, error) {
	file, err := os.Open(m.Path(diskFile))
	if err != nil {
		return disk{}, err
	}
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return disk{}, errors.Join(err, file.Close())
	}
	table, err := gpt.Read(file, size)
	if err != nil {
		return disk{}, errors.Join(err, file.Close())
	}
	return disk{file, table.Best().Partitions}, nil
}

// find returns the partition with a type or a UUID.
func (d disk) find(id string) (gpt.Partition, error) {
	i := slices.IndexFunc(d.partitions, func(p gpt.Partition) bool { return p.Type == id || p.UUID == id })
	if i < 0 {
		return gpt.Partition{}, fmt.Errorf("%s has no partition %s", d.Name(), id)
	}
	return d.partitions[i], nil
}

func (m Machine) unpackESP(ctx context.Context) error {
	d, err := m.openDisk()
	if err != nil {
		return err
	}
	defer d.Close()
	esp, err := d.find(gpt.TypeESP)
	if err != nil {
		return err
	}
	return run(ctx, "mcopy", "-s", "-n", "-i", fmt.Sprintf("%s@@%d", d.Name(), esp.Start), "::EFI", m.Path(espDir))
}

// chooseKernel returns the path of the unified kernel image that a machine's firmware would start.
func (m Machine) chooseKernel() (string, error) {
	kernel, err := slot.Load(m.Path(espDir))
	if errors.Is(err, fs.ErrNotExist) { // An image with one slot has no boot loader.
		return m.Path(espDir + "/EFI/BOOT/BOOTX64.EFI"), nil
	}
	return kernel, err
}

func rootHashOf(kernel string) (string, error) {
	program, err := pe.Open(kernel)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", kernel, err)
	}
	defer program.Close()
	section := program.Section(".cmdline")
	if section == nil {
		return "", fmt.Errorf("%s contains no command line", kernel)
	}
	line, err := section.Data()
	if err != nil {
		return "", fmt.Errorf("read %s: %w", kernel, err)
	}
	hash := slotstate.RootHash(strings.Fields(strings.TrimRight(string(line), "\x00")))
	if len(hash) != 64 {
		return "", fmt.Errorf("%s names no root hash", kernel)
	}
	return hash, nil
}

// verifiedRoot returns the partition with a root, if all its blocks match the root hash.
func (d disk) verifiedRoot(ctx context.Context, rootHash string) (gpt.Partition, error) {
	rootID, treeID := gpt.RootUUIDs(rootHash)
	root, err := d.find(rootID)
	if err != nil {
		return root, err
	}
	tree, err := d.find(treeID)
	if err != nil {
		return root, err
	}
	hashes := io.NewSectionReader(d, tree.Start, tree.Size)
	header, err := verity.ReadSuperblock(hashes)
	if err != nil {
		return root, fmt.Errorf("%s: %w", d.Name(), err)
	}
	result, err := verity.Verify(ctx, io.NewSectionReader(d, root.Start, root.Size), hashes, header)
	if err != nil {
		return root, fmt.Errorf("%s: %w", d.Name(), err)
	}
	if !result.Sound() || result.RootHash != rootHash {
		return root, fmt.Errorf("the root in %s does not match its root hash %.12s", d.Name(), rootHash)
	}
	return root, nil
}
