package volume

import (
	"errors"
	"io"

	"github.com/strongroom/strongroom/internal/base/disk/fat"
)

// fixedRoot is the start of the root directory of FAT12 and FAT16, which lies outside of the clusters.
const fixedRoot = -1

var errChain = errors.New("the allocation table is damaged")

// fatVolume reads only the clusters that are asked for. Unlike [fat.Read], it needs no memory for the table of a large
// device, and ignores damage to files that are left out.
type fatVolume struct {
	fat.Layout
	r io.ReaderAt
}

func openFAT(r io.ReaderAt) (*Volume, error) {
	b, err := header(r, 0, fat.BootSectorSize)
	if err != nil {
		return nil, err
	}
	layout, err := fat.ParseLayout([fat.BootSectorSize]byte(b))
	beginsWithJump := b[0] == 0xeb || b[0] == 0xe9
	if err != nil || !beginsWithJump {
		return nil, ErrFormat
	}
	fs := &fatVolume{layout, r}
	root := entry{directory: true, start: fixedRoot, size: fs.RootSize}
	if fs.Bits == 32 {
		root.start = int64(fs.RootCluster)
	}
	v := &Volume{Label: fs.Label, root: root, fs: fs}
	// Windows changes only the label in the root directory. If that is damaged, Files reports it.
	directory, _ := fs.content(root, MaxSize)
	labels := fs.ParseDirectory(directory).Labels
	if len(labels) > 0 {
		v.Label = labels[0]
	}
	return v, nil
}

func (fs *fatVolume) content(e entry, limit int64) ([]byte, error) {
	if e.size > limit {
		return nil, ErrTooLarge
	}
	if e.start == fixedRoot {
		return readAt(fs.r, fs.RootAt, e.size)
	}
	// A directory states no size, and ends with its chain. The limit ends a chain that is a circle.
	content := []byte{}
	for cluster := uint32(e.start); e.directory || int64(len(content)) < e.size; {
		if !fs.Contains(cluster) {
			return nil, errChain
		}
		size := fs.ClusterSize
		if !e.directory {
			size = min(size, e.size-int64(len(content)))
		}
		if int64(len(content))+size > limit {
			return nil, ErrTooLarge
		}
		b, err := readAt(fs.r, fs.Place(cluster), size)
		if err != nil {
			return nil, err
		}
		content = append(content, b...)
		cluster, err = fs.next(cluster)
		if err != nil {
			return nil, err
		}
		if e.directory && fs.EndsChain(cluster) {
			break
		}
	}
	return content, nil
}

func (fs *fatVolume) next(cluster uint32) (uint32, error) {
	at, size := fs.LinkAt(cluster)
	b, err := readAt(fs.r, at, size)
	if err != nil {
		return 0, err
	}
	return fs.Link(cluster, b), nil
}

func (fs *fatVolume) entries(directory []byte) ([]entry, error) {
	var list []entry
	for _, e := range fs.ParseDirectory(directory).Entries {
		list = append(list, entry{name: e.Name, directory: e.Directory, start: int64(e.Cluster), size: e.Size})
	}
	return list, nil
}
