// Package fat reads FAT12, FAT16 and FAT32 with long names. [Layout] decodes the format. [Read] uses it to account for
// every cluster of an EFI system partition, and package volume to read a few files of a seed of any size.
//
// Go's FAT libraries follow circular cluster chains and read errors as zeros.
package fat

import (
	"fmt"
	"io"
	"path"
	"strings"
)

// Limits for untrusted file systems, far above what an EFI system partition needs.
const (
	maxClusters = 8 << 20
	maxEntries  = 1 << 16
	maxDepth    = 16
	maxDir      = 1 << 20 // bytes
)

// FS is a file system.
type FS struct {
	Layout
	Files []*File // in directory order, without directories

	r             io.ReaderAt
	size          int64 // bytes of the device
	table         []byte
	used          []bool // by cluster: part of a file or directory
	entries       int
	lastOfEntries []span // unused space after the last entry of each directory
}

// File is a file.
type File struct {
	Path string // "EFI/BOOT/BOOTX64.EFI"
	Size int64

	fs    *FS
	chain []uint32
}

type span struct{ at, size int64 }

// Read reads the tables and all directories.
func Read(r io.ReaderAt, size int64) (*FS, error) {
	b := make([]byte, BootSectorSize)
	if _, err := r.ReadAt(b, 0); err != nil {
		return nil, fmt.Errorf("cannot read the boot sector: %w", err)
	}
	if b[510] != 0x55 || b[511] != 0xaa {
		return nil, fmt.Errorf("%w: no signature in the boot sector", ErrNone)
	}
	layout, err := ParseLayout([BootSectorSize]byte(b))
	if err != nil {
		return nil, err
	}
	f := &FS{Layout: layout, r: r, size: size}
	if f.total > size {
		return nil, fmt.Errorf("the file system is %d bytes long, but the partition only %d", f.total, size)
	}
	n := int64(f.clusters)
	tooManyForFAT16 := f.Bits == 16 && n >= 65525
	if n < 1 || n > maxClusters || tooManyForFAT16 {
		return nil, fmt.Errorf("%w: invalid boot sector: %d clusters", ErrNone, n)
	}
	if f.tableLen*8 < (n+2)*int64(f.Bits) {
		return nil, fmt.Errorf("the allocation table, %d bytes, is too small for %d clusters", f.tableLen, n)
	}
	f.table = make([]byte, f.tableLen)
	if _, err := r.ReadAt(f.table, f.reserved); err != nil {
		return nil, fmt.Errorf("cannot read the allocation table at byte %d: %w", f.reserved, err)
	}
	f.used = make([]bool, n+2)
	return f, f.walkRoot()
}

func (f *FS) walkRoot() error {
	if f.Bits != 32 {
		content := make([]byte, f.dataAt-f.RootAt)
		if _, err := f.r.ReadAt(content, f.RootAt); err != nil {
			return fmt.Errorf("cannot read the root directory at byte %d: %w", f.RootAt, err)
		}
		return f.walk("", content, []span{{f.RootAt, f.dataAt - f.RootAt}}, 0)
	}
	return f.directory("", f.RootCluster, 0)
}

// directory reads the directory whose chain begins at a cluster.
func (f *FS) directory(name string, first uint32, depth int) error {
	if depth > maxDepth {
		return fmt.Errorf("/%s: directories are nested more than %d deep", name, maxDepth)
	}
	chain, err := f.chain("directory /"+name, first)
	if err != nil {
		return err
	}
	if int64(len(chain))*f.ClusterSize > maxDir {
		return fmt.Errorf("directory /%s is too large: %d bytes", name, int64(len(chain))*f.ClusterSize)
	}
	content := make([]byte, int64(len(chain))*f.ClusterSize)
	var where []span
	for i, c := range chain {
		at := f.Place(c)
		where = append(where, span{at, f.ClusterSize})
		if _, err := f.r.ReadAt(content[int64(i)*f.ClusterSize:][:f.ClusterSize], at); err != nil {
			return fmt.Errorf("cannot read directory /%s at byte %d: %w", name, at, err)
		}
	}
	return f.walk(name, content, where, depth)
}

// walk reads the entries of a directory.
func (f *FS) walk(dir string, content []byte, where []span, depth int) error {
	d := f.ParseDirectory(content)
	f.entries += d.Records
	if f.entries > maxEntries {
		return fmt.Errorf("more than %d directory entries", maxEntries)
	}
	for _, e := range d.Entries {
		name := e.Name
		if name == "." || name == ".." {
			continue
		}
		if name == "" || strings.ContainsAny(name, "/\x00") {
			return fmt.Errorf("directory /%s: invalid file name %q", dir, name)
		}
		full := path.Join(dir, name)
		if e.Directory {
			if err := f.directory(full, e.Cluster, depth+1); err != nil {
				return err
			}
			continue
		}
		file := &File{Path: full, Size: e.Size, fs: f}
		if file.Size > 0 {
			var err error
			if file.chain, err = f.chain("/"+full, e.Cluster); err != nil {
				return err
			}
		}
		if need := (file.Size + f.ClusterSize - 1) / f.ClusterSize; int64(len(file.chain)) != need {
			return fmt.Errorf("/%s: size is %d bytes, but it has %d clusters of %d bytes", full, file.Size, len(file.chain), f.ClusterSize)
		}
		f.Files = append(f.Files, file)
	}
	f.lastOfEntries = append(f.lastOfEntries, behind(where, int64(d.Records)*EntrySize)...)
	return nil
}

// behind returns the parts of a directory from byte i on.
func behind(where []span, i int64) []span {
	var out []span
	for _, s := range where {
		if i < s.size {
			out = append(out, span{s.at + max(i, 0), s.size - max(i, 0)})
		}
		i -= s.size
	}
	return out
}

// chain follows a chain of clusters. A cluster that is already in use is an error, which also ends circular chains.
func (f *FS) chain(what string, first uint32) ([]uint32, error) {
	var out []uint32
	for c := first; ; {
		if !f.Contains(c) {
			return nil, fmt.Errorf("%s: invalid cluster %d in the chain, the file system has %d", what, c, f.clusters)
		}
		if f.used[c] {
			return nil, fmt.Errorf("cluster %d of %s is already in use", c, what)
		}
		f.used[c] = true
		out = append(out, c)
		next := f.entry(c)
		if f.EndsChain(next) {
			return out, nil
		}
		c = next
	}
}

// entry returns a cluster's entry in the allocation table.
func (f *FS) entry(c uint32) uint32 {
	at, _ := f.LinkAt(c)
	return f.Link(c, f.table[at-f.reserved:])
}

// Find finds a file; names are case-insensitive.
func (f *FS) Find(name string) (*File, bool) {
	for _, file := range f.Files {
		if strings.EqualFold(file.Path, name) {
			return file, true
		}
	}
	return nil, false
}

// Reader returns a reader of the content.
func (file *File) Reader() *io.SectionReader { return io.NewSectionReader(file, 0, file.Size) }

// ReadAt implements io.ReaderAt.
func (file *File) ReadAt(b []byte, at int64) (int, error) {
	done := 0
	for done < len(b) {
		if at >= file.Size {
			return done, io.EOF
		}
		i := at / file.fs.ClusterSize
		last := i
		for int(last+1) < len(file.chain) && file.chain[last+1] == file.chain[last]+1 && (last+1-i)*file.fs.ClusterSize < int64(len(b)-done) {
			last++
		}
		in := at % file.fs.ClusterSize
		n := min((last-i+1)*file.fs.ClusterSize-in, file.Size-at, int64(len(b)-done))
		if m, err := file.fs.r.ReadAt(b[done:done+int(n)], file.fs.Place(file.chain[i])+in); err != nil {
			return done + m, err
		}
		done, at = done+int(n), at+n
	}
	return done, nil
}

// At converts an offset in the file to one on the device; -1 if it is out of range.
func (file *File) At(offset int64) int64 {
	if offset < 0 || offset >= file.Size {
		return -1
	}
	return file.fs.Place(file.chain[offset/file.fs.ClusterSize]) + offset%file.fs.ClusterSize
}

// Offset converts an offset on the device to one in the file.
func (file *File) Offset(at int64) (int64, bool) {
	for i, c := range file.chain {
		if start := file.fs.Place(c); at >= start && at < start+file.fs.ClusterSize {
			offset := int64(i)*file.fs.ClusterSize + at - start
			return offset, offset < file.Size
		}
	}
	return 0, false
}
