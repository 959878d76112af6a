package inspect

import (
	"debug/pe"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/node/install"
)

// rootOf finds the root of a unified kernel image that is the file name. A network installer does not contain the root,
// but names a disk image, which lies beside it in a bundle.
func (in *inspector) rootOf(k *kernel, name string) {
	in.embeddedRoot(k)
	order, installs := k.order()
	if in.root != nil || !installs {
		return
	}
	disk := path.Base(order.URL)
	err := in.rootToInstall(filepath.Join(filepath.Dir(name), disk), order.Image)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		in.add("netboot-root", Unknown, k.Path, "the disk image %s, which it installs, is not beside it", disk).Hint =
			"inspect the whole bundle"
	case err != nil:
		in.add("netboot-root", Fail, k.Path, "%s: %w", disk, err)
	}
}

func (k *kernel) order() (install.Order, bool) {
	p, err := pe.NewFile(k.file)
	if err != nil {
		return install.Order{}, false
	}
	s := p.Section(".cmdline")
	if s == nil {
		return install.Order{}, false
	}
	line, _ := io.ReadAll(io.LimitReader(s.Open(), min(int64(s.VirtualSize), maxText)))
	order, _, err := install.FromCommandLine(string(line))
	return order, err == nil && order.URL != install.InMemory
}

func (in *inspector) rootToInstall(name string, want install.Image) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	in.closers = append(in.closers, f)
	sum, err := sumOf(io.NewSectionReader(f, 0, want.Size+1))
	if err != nil {
		return err
	}
	if sum != want.SHA256 {
		return fmt.Errorf("its SHA-256 is %s, and the installer wants %s", sum, want.SHA256)
	}
	disk := withZeros{f}
	table, err := gpt.Read(disk, want.Disk)
	if err != nil {
		return err
	}
	if table.Primary == nil {
		return table.PrimaryErr
	}
	for _, p := range table.Primary.Partitions {
		d := &device{name: fmt.Sprintf("partition %d (%s)", p.Number, p.Label), SectionReader: io.NewSectionReader(disk, p.Start, p.Size)}
		switch {
		case p.IsRoot() && in.root == nil:
			in.root = d
		case p.IsRootVerity() && in.hashes == nil:
			in.hashes = d
		}
	}
	return nil
}

// withZeros continues a disk image that ends with its last content.
type withZeros struct{ image io.ReaderAt }

func (z withZeros) ReadAt(p []byte, at int64) (int, error) {
	n, err := z.image.ReadAt(p, at)
	if !errors.Is(err, io.EOF) {
		return n, err
	}
	clear(p[n:])
	return len(p), nil
}
