package volume

import (
	"errors"
	"io"
	"math/bits"
	"slices"
)

const (
	fatEntrySize = 32
	fatDeleted   = 0xe5

	attributeLabel     = 0x08
	attributeDirectory = 0x10
	attributeLongName  = 0x0f

	// fixedRoot is the start of the root directory of FAT12 and FAT16, which lies outside of the clusters.
	fixedRoot = -1
)

var errChain = errors.New("the allocation table is damaged")

// fat is FAT12, FAT16 or FAT32 with long names. Places are in bytes.
type fat struct {
	r                     io.ReaderAt
	width                 int64 // of an entry of the table, in bits
	table, root, data     int64
	clusterSize, clusters int64
}

func openFAT(r io.ReaderAt) (*Volume, error) {
	b, err := header(r, 0, 512)
	if err != nil {
		return nil, err
	}
	u16 := func(at int) int64 { return int64(le.Uint16(b[at:])) }
	u32 := func(at int) int64 { return int64(le.Uint32(b[at:])) }
	unit, reserved, tables := u16(11), u16(14), int64(b[16])
	if b[0] != 0xeb && b[0] != 0xe9 || !slices.Contains([]int64{512, 1024, 2048, 4096}, unit) ||
		bits.OnesCount8(b[13]) != 1 || reserved == 0 || tables == 0 || tables > 2 {
		return nil, ErrFormat
	}
	fs := &fat{r: r, width: 16, table: reserved * unit, clusterSize: int64(b[13]) * unit}
	root := entry{directory: true, start: fixedRoot, size: u16(17) * fatEntrySize}
	total, tableSize, labelAt := u16(19), u16(22), 43
	if total == 0 {
		total = u32(32)
	}
	if tableSize == 0 {
		fs.width, tableSize, labelAt, root.start = 32, u32(36), 71, u32(44)
	}
	fs.root = fs.table + tables*tableSize*unit
	fs.data = fs.root + (root.size+unit-1)/unit*unit
	if fs.clusters = (total*unit - fs.data) / fs.clusterSize; fs.width == 16 && fs.clusters < 4085 {
		fs.width = 12
	}
	v := &Volume{Label: label(b[labelAt : labelAt+11]), root: root, fs: fs}
	// Windows changes only the label in the root directory. If that is damaged, Files reports it.
	directory, _ := fs.content(root, MaxSize)
	for e := range slices.Chunk(directory, fatEntrySize) {
		if e[0] == 0 {
			break
		}
		if e[0] != fatDeleted && e[11]&(attributeLongName|attributeDirectory) == attributeLabel {
			v.Label = label(e[:11])
			break
		}
	}
	return v, nil
}

func (fs *fat) content(e entry, limit int64) ([]byte, error) {
	if e.size > limit {
		return nil, ErrTooLarge
	}
	if e.start == fixedRoot {
		return readAt(fs.r, fs.root, e.size)
	}
	// A directory states no size, and ends with its chain. The limit ends a chain that is a circle.
	content := []byte{}
	for cluster := e.start; e.directory || int64(len(content)) < e.size; {
		if cluster < 2 || cluster >= fs.clusters+2 {
			return nil, errChain
		}
		size := fs.clusterSize
		if !e.directory {
			size = min(size, e.size-int64(len(content)))
		}
		if int64(len(content))+size > limit {
			return nil, ErrTooLarge
		}
		b, err := readAt(fs.r, fs.data+(cluster-2)*fs.clusterSize, size)
		if err != nil {
			return nil, err
		}
		content = append(content, b...)
		var last bool
		if cluster, last, err = fs.next(cluster); err != nil {
			return nil, err
		}
		if last && e.directory {
			break
		}
	}
	return content, nil
}

func (fs *fat) next(cluster int64) (next int64, last bool, err error) {
	bit := cluster * fs.width
	b, err := readAt(fs.r, fs.table+bit/8, 4)
	if err != nil {
		return 0, false, err
	}
	mask := int64(1)<<min(fs.width, 28) - 1
	next = int64(le.Uint32(b)) >> (bit % 8) & mask
	return next, next >= mask-7, nil
}

func (fs *fat) entries(directory []byte) (list []entry, err error) {
	const lastPart, maxLongName = 0x40, 20 * 26
	var long []byte // The parts of a long name precede their file, the last part first.
	var sum byte
	for e := range slices.Chunk(directory, fatEntrySize) {
		switch {
		case e[0] == 0:
			return list, nil
		case e[0] == fatDeleted:
		case e[11]&0x3f == attributeLongName:
			if e[0]&lastPart != 0 || len(long) >= maxLongName {
				long = nil
			}
			long, sum = slices.Concat(e[1:11], e[14:26], e[28:32], long), e[13]
			continue
		case e[11]&attributeLabel == 0:
			file := entry{name: label(e[:8]), directory: e[11]&attributeDirectory != 0}
			if long != nil && sum == checksum(e[:11]) {
				file.name = fromUTF16(long, le)
			} else if extension := label(e[8:11]); extension != "" {
				file.name += "." + extension
			}
			file.start, file.size = int64(le.Uint16(e[26:])), int64(le.Uint32(e[28:]))
			if fs.width == 32 {
				file.start |= int64(le.Uint16(e[20:])) << 16
			}
			list = append(list, file)
		}
		long = nil
	}
	return list, nil
}

// checksum ties a long name to its short name.
func checksum(short []byte) (sum byte) {
	for _, c := range short {
		sum = bits.RotateLeft8(sum, -1) + c
	}
	return sum
}
