// Package slotimage finds the parts that a node needs for an upgrade in the output directory of a bake. It verifies
// nothing, because each node does that with its own keys.
package slotimage

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/disk/fat"
	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/disk/verity"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/image/inspect/disk"
	"github.com/strongroom/strongroom/internal/image/statement"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
)

type manifest struct {
	slotstate.Image
	Level      feature.Level `json:"feature_level"`
	Slots      *struct{}
	Partitions []partition
	Files      []struct{ Name, Format string }
	Netboot    struct{ Files []struct{ Name, Role string } }
}

type partition struct {
	Type        string
	Start, Size int64
}

// Open opens an image, given by its directory or its manifest. The caller closes the disk when the nodes have read it.
func Open(name string) (slotwriter.Parts, io.Closer, error) {
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		name = filepath.Join(name, statement.ManifestName)
	}
	var image slotwriter.Parts
	var m manifest
	var err error
	if image.Manifest, err = read(name); err == nil {
		err = json.Unmarshal(image.Manifest, &m)
	}
	switch {
	case err != nil:
		return image, nil, hints.With(fmt.Errorf("read the image's manifest %s: %w", name, err), "name the output directory of a bake")
	case len(m.RootHash) != 64:
		return image, nil, fmt.Errorf("%s is not an image manifest", name)
	case !m.Level.Has(feature.Oldest):
		return image, nil, m.Level.Check("the image")
	case m.Slots == nil:
		return image, nil, hints.With(fmt.Errorf("%s was baked with one slot, so no node can be upgraded to it in place", m.Image),
			"bake it with a slots block, or replace the nodes with imagebuild rollout")
	}
	dir := filepath.Dir(name)
	if image.Statement, err = read(filepath.Join(dir, statement.FileName)); err != nil {
		return image, nil, fmt.Errorf("read the image's signed statement: %w", err)
	}
	d, file, err := m.openDisk(dir)
	if err != nil {
		return image, nil, err
	}
	image.Image = m.Image
	if err := m.findParts(d, &image); err != nil {
		d.Close()
		return image, nil, hints.With(fmt.Errorf("%s: %w", file, err), "check the image's files with imagebuild verify")
	}
	return image, d, nil
}

// read returns the exact bytes of a document, because the statement contains their digest.
func read(name string) ([]byte, error) {
	if info, err := os.Stat(name); err == nil && (!info.Mode().IsRegular() || info.Size() > slotwriter.MaxDocument) {
		return nil, fmt.Errorf("it is not a file of at most %d MiB", slotwriter.MaxDocument>>20)
	}
	return os.ReadFile(name)
}

// formats lists those that contain the disk, from the fastest to read.
var formats = []string{disk.Raw, disk.VHD, disk.Qcow2, disk.VMDK, disk.OVA, disk.TarGz}

// openDisk opens the first file that contains the disk and is present.
func (m manifest) openDisk(dir string) (_ *disk.Disk, file string, _ error) {
	var names []string
	for _, format := range formats {
		for _, f := range m.Files {
			if f.Format == format {
				names = append(names, f.Name)
			}
		}
	}
	for _, f := range m.Netboot.Files {
		if f.Role == "disk" {
			names = append(names, "netboot/"+f.Name)
		}
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return !filepath.IsLocal(name) }) {
		file = filepath.Join(dir, name)
		if d, err := disk.Open(file); err == nil {
			return d, file, nil
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, "", fmt.Errorf("%s: %w", file, err)
		}
	}
	return nil, "", hints.With(fmt.Errorf("%s contains no disk of the image", dir),
		"keep the disk beside the manifest, in one of the formats "+strings.Join(formats, ", "))
}

// findParts reads the first slot, which contains the image. A partition is larger than its content.
func (m manifest) findParts(d io.ReaderAt, image *slotwriter.Parts) error {
	esp := m.first(d, func(p gpt.Partition) bool { return p.Type == gpt.TypeESP })
	files, err := fat.Read(esp, esp.Size())
	if err != nil {
		return fmt.Errorf("cannot read the EFI system partition: %w", err)
	}
	kernel, found := files.Find(slot.Entries + "/" + slot.FirstEntry(m.RootHash))
	if !found {
		return errors.New("the disk does not contain the kernel of the manifest's image")
	}
	root, tree := m.first(d, gpt.Partition.IsRoot), m.first(d, gpt.Partition.IsRootVerity)
	header, err := verity.ReadSuperblock(tree)
	if err != nil {
		return fmt.Errorf("cannot read the hash tree: %w", err)
	}
	image.Kernel = kernel.Reader()
	image.Root, image.Tree = io.NewSectionReader(root, 0, header.DataSize()), io.NewSectionReader(tree, 0, header.HashSize())
	for _, part := range []*io.SectionReader{image.Kernel, image.Tree, image.Root} {
		if n, err := part.ReadAt(make([]byte, 1), part.Size()-1); n == 0 {
			return fmt.Errorf("the disk is truncated: %w", err)
		}
	}
	return nil
}

// first returns the first partition of a kind. It is empty if there is none.
func (m manifest) first(d io.ReaderAt, kind func(gpt.Partition) bool) *io.SectionReader {
	for _, p := range m.Partitions {
		if kind(gpt.Partition{Type: p.Type}) && p.Start > 0 && p.Size > 0 {
			return io.NewSectionReader(d, p.Start, p.Size)
		}
	}
	return io.NewSectionReader(d, 0, 0)
}

// OpenRoot opens the root partition of the image in a directory, which may also have a single slot.
func OpenRoot(dir string) (*io.SectionReader, io.Closer, error) {
	content, err := read(filepath.Join(dir, statement.ManifestName))
	if err != nil {
		return nil, nil, err
	}
	var m manifest
	if err := json.Unmarshal(content, &m); err != nil {
		return nil, nil, fmt.Errorf("read the image's manifest: %w", err)
	}
	d, _, err := m.openDisk(dir)
	if err != nil {
		return nil, nil, err
	}
	return m.first(d, gpt.Partition.IsRoot), d, nil
}
