package fat

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"slices"
)

// BootSectorSize is the number of bytes that [ParseLayout] needs.
const BootSectorSize = 512

// ErrNone is returned for a device without a FAT file system.
var ErrNone = errors.New("no FAT file system")

var le = binary.LittleEndian

// Layout is what the boot sector states. Places and sizes are in bytes.
type Layout struct {
	Bits        int // 12, 16 or 32
	Label       string
	ClusterSize int64
	RootAt      int64 // of the root directory of FAT12 and FAT16, which lies outside of the clusters
	RootSize    int64
	RootCluster uint32 // of FAT32

	sector   int64
	total    int64
	clusters uint32
	reserved int64 // before the first table
	tables   int64
	tableLen int64
	dataAt   int64
	backup   int64 // the second boot sector; 0 for none
	info     int64 // the FSInfo sector; 0 for none
}

// ParseLayout parses a boot sector. It does not check that the file system fits its device.
func ParseLayout(b [BootSectorSize]byte) (Layout, error) {
	u16 := func(at int) int64 { return int64(le.Uint16(b[at:])) }
	u32 := func(at int) int64 { return int64(le.Uint32(b[at:])) }
	l := Layout{sector: u16(11), tables: int64(b[16]), RootSize: u16(17) * EntrySize}
	perCluster := b[13]
	l.reserved = u16(14) * l.sector
	validUnits := slices.Contains([]int64{512, 1024, 2048, 4096}, l.sector) && bits.OnesCount8(perCluster) == 1
	if !validUnits || l.reserved == 0 || l.tables < 1 || l.tables > 2 {
		return Layout{}, fmt.Errorf("%w: invalid boot sector: %d bytes per sector, %d sectors per cluster, %d tables, %d reserved bytes",
			ErrNone, l.sector, perCluster, l.tables, l.reserved)
	}
	l.ClusterSize = int64(perCluster) * l.sector
	l.total = cmp.Or(u16(19), u32(32)) * l.sector
	l.tableLen = cmp.Or(u16(22), u32(36)) * l.sector
	l.RootAt = l.reserved + l.tables*l.tableLen
	l.dataAt = l.RootAt + (l.RootSize+l.sector-1)/l.sector*l.sector
	l.clusters = uint32(max(0, l.total-l.dataAt) / l.ClusterSize)
	l.Label = printable(b[43:54])
	switch {
	case u16(22) == 0: // mkfs.vfat can make FAT32 with too few clusters, so their number would not show it.
		l.Bits = 32
		l.Label = printable(b[71:82])
		l.RootCluster = le.Uint32(b[44:])
		l.info = u16(48) * l.sector
		l.backup = u16(50) * l.sector
	case l.clusters < 4085:
		l.Bits = 12
	default:
		l.Bits = 16
	}
	return l, nil
}

// Contains reports whether a cluster exists.
func (l *Layout) Contains(cluster uint32) bool { return cluster >= 2 && cluster-2 < l.clusters }

// Place returns where a cluster begins.
func (l *Layout) Place(cluster uint32) int64 { return l.dataAt + int64(cluster-2)*l.ClusterSize }

// LinkAt returns which bytes of the device contain a cluster's entry in the first allocation table.
func (l *Layout) LinkAt(cluster uint32) (at, size int64) {
	return l.reserved + int64(cluster)*int64(l.Bits)/8, int64(l.Bits+7) / 8
}

// Link decodes the bytes at [Layout.LinkAt]. The result is the next cluster, 0 for a free cluster, or the end of a chain.
func (l *Layout) Link(cluster uint32, b []byte) uint32 {
	if l.Bits == 32 {
		return le.Uint32(b) & l.mask()
	}
	link := uint32(le.Uint16(b))
	if l.Bits == 12 && cluster%2 == 1 {
		link >>= 4
	}
	return link & l.mask()
}

// EndsChain reports whether a link marks the end of a chain.
func (l *Layout) EndsChain(link uint32) bool { return link >= l.mask()-7 }

func (l *Layout) mask() uint32 { return 1<<min(l.Bits, 28) - 1 }
