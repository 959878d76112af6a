package netboot

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/strongroom/strongroom/internal/base/disk/volume"
)

const (
	cdSector = 2048
	// The medium's FAT16 has a boot sector, one table, a root directory, two directories and the program.
	fatSector   = 512
	fatCluster  = 32 << 10
	minClusters = 4096 // With fewer than 4085, it would be FAT12.
	maxClusters = 65524
	firstFile   = 4 // the cluster of the program
)

var le = binary.LittleEndian

// Medium returns an ISO from which UEFI firmware boots a program, for a BMC's virtual CD. The program is not copied,
// but read with the result. architecture is that of a [Manifest].
func Medium(program io.ReaderAt, size int64, architecture string) (*io.SectionReader, error) {
	name := "BOOTX64 EFI"
	if architecture == "arm64" {
		name = "BOOTAA64EFI"
	}
	used := (size + fatCluster - 1) / fatCluster
	if size <= 0 || used+2 > maxClusters {
		return nil, fmt.Errorf("a program of %d bytes does not fit on a medium", size)
	}
	fat, fatSize := fatHead(name, size, used)
	iso, err := volume.WriteISO("STRONGROOM", nil)
	if err != nil {
		return nil, err
	}
	head := slices.Concat(bootable(iso, fatSize), fat)
	return io.NewSectionReader(medium{head, program, size}, 0, int64(len(head)-len(fat))+fatSize), nil
}

// bootable adds an El Torito catalogue to an empty ISO, for a boot image of size bytes that directly follows the
// result.
func bootable(iso []byte, size int64) []byte {
	catalogueAt := uint32(len(iso) / cdSector)
	total := catalogueAt + 1 + uint32(size/cdSector)
	primary, record := iso[16*cdSector:], iso[17*cdSector:][:cdSector]
	le.PutUint32(primary[80:], total)
	binary.BigEndian.PutUint32(primary[84:], total)
	clear(record) // The boot record must be in this sector, where the descriptor of Joliet's names was.
	copy(record[1:], "CD001\x01EL TORITO SPECIFICATION")
	le.PutUint32(record[71:], catalogueAt)

	catalogue := make([]byte, cdSector)
	catalogue[0], catalogue[1], catalogue[30], catalogue[31] = 1, 0xef, 0x55, 0xaa // 0xef is UEFI.
	le.PutUint16(catalogue[28:], -(le.Uint16(catalogue) + le.Uint16(catalogue[30:])))
	catalogue[32] = 0x88 // The image is bootable. Its length of 0 means that it reaches to the end of the medium.
	le.PutUint32(catalogue[40:], catalogueAt+1)
	return append(iso, catalogue...)
}

// fatHead returns what precedes the content of /EFI/BOOT/name in a FAT16, and the size of the whole file system.
func fatHead(name string, size, used int64) ([]byte, int64) {
	const (
		table = fatCluster // The boot sector has a cluster to itself.
		root  = table + 4*fatCluster
		data  = root + fatCluster
	)
	total := data + max(used+2, minClusters)*fatCluster
	b := make([]byte, data+2*fatCluster)
	copy(b, "\xeb\x3c\x90MSWIN4.1")
	le.PutUint16(b[11:], fatSector)
	b[13], b[16], b[21] = fatCluster/fatSector, 1, 0xf8 // one table, and a fixed disk
	le.PutUint16(b[14:], table/fatSector)
	le.PutUint16(b[17:], (data-root)/32)
	le.PutUint16(b[22:], (root-table)/fatSector)
	le.PutUint16(b[24:], 32) // sectors of a track
	le.PutUint16(b[26:], 64) // heads
	le.PutUint32(b[32:], uint32(total/fatSector))
	copy(b[36:], "\x80\x00\x29\x01\x00\x00\x00NO NAME    FAT16   ")
	copy(b[510:], "\x55\xaa")

	copy(b[table:], "\xf8\xff\xff\xff\xff\xff\xff\xff") // two reserved entries, and the two directories
	for cluster := int64(firstFile); cluster < firstFile+used; cluster++ {
		le.PutUint16(b[table+2*cluster:], uint16(cluster+1))
	}
	le.PutUint16(b[table+2*(firstFile+used-1):], 0xffff)

	entry := func(name string, cluster uint16, size int64) []byte {
		e := append(fmt.Appendf(nil, "%-11s", name), make([]byte, 21)...)
		if size == 0 {
			e[11] = 0x10 // a directory
		}
		le.PutUint16(e[24:], 20<<9|1<<5|1) // 1 January 2000
		le.PutUint16(e[26:], cluster)
		le.PutUint32(e[28:], uint32(size))
		return e
	}
	copy(b[root:], entry("EFI", 2, 0))
	copy(b[data:], slices.Concat(entry(".", 2, 0), entry("..", 0, 0), entry("BOOT", 3, 0)))
	copy(b[data+fatCluster:], slices.Concat(entry(".", 3, 0), entry("..", 2, 0), entry(name, firstFile, size)))
	return b, total
}

// medium consists of a head, a program, and then zeros without an end.
type medium struct {
	head    []byte
	program io.ReaderAt
	size    int64
}

func (m medium) ReadAt(p []byte, at int64) (int, error) {
	clear(p)
	n, _ := bytes.NewReader(m.head).ReadAt(p, at) // It only ends early.
	if from := at + int64(n) - int64(len(m.head)); n < len(p) && from < m.size {
		part := p[n:][:min(int64(len(p)-n), m.size-from)]
		if read, err := m.program.ReadAt(part, from); read < len(part) {
			return n + read, fmt.Errorf("cannot read the program: %w", err)
		}
	}
	return len(p), nil
}
