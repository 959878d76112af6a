// Package gpt reads and verifies the GUID partition table of a disk: both copies with their checksums, and whether they
// match. Libraries read one copy and fall back to the other, which hides the damage that an inspection looks for. The
// package also changes the UUIDs of partitions, in a way that survives a power cut.
package gpt

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"unicode/utf16"
)

// Partition types: https://uapi-group.org/specifications/specs/discoverable_partitions_specification/.
const (
	TypeESP             = "c12a7328-f81f-11d2-ba4b-00a0c93ec93b"
	TypeRoot            = "4f68bce3-e8cd-4db1-96e7-fbcaf984b709" // x86-64
	TypeRootVerity      = "2c7357ed-ebd2-46d9-aec1-23d437ec2bf5"
	TypeRootARM64       = "b921b045-1df0-41c3-af44-4c6f280d3fae"
	TypeRootVerityARM64 = "df3300ce-d69f-4c92-978c-9bfb0f38d820"
)

// Partition is an entry of the table.
type Partition struct {
	Number     int
	Label      string
	Type       string // GUID, lower case
	UUID       string
	Start      int64 // bytes
	Size       int64 // bytes
	Attributes uint64
}

// IsRoot reports whether the partition is a root file system, of any architecture.
func (p Partition) IsRoot() bool { return p.Type == TypeRoot || p.Type == TypeRootARM64 }

// IsRootVerity reports whether the partition is the hash tree of a root.
func (p Partition) IsRootVerity() bool {
	return p.Type == TypeRootVerity || p.Type == TypeRootVerityARM64
}

// Copy is one of the two copies of the table.
type Copy struct {
	Name       string // "primary", "backup"
	At         int64  // byte offset of its header
	EntriesAt  int64
	EntriesLen int64
	Disk       string // GUID
	First      int64  // first usable byte
	End        int64  // end of the usable bytes
	Partitions []Partition
	other      uint64 // sector of the other header
	raw        []byte // entries
}

// Table has both copies. A damaged copy is nil and has an error.
type Table struct {
	Sector                int64 // bytes of a logical sector
	Primary, Backup       *Copy
	PrimaryErr, BackupErr error
	ProtectiveErr         error // of the protective MBR
	MismatchErr           error // how the copies differ
}

// ErrNone is returned for a disk with neither copy.
var ErrNone = errors.New("no GUID partition table")

var signature = []byte("EFI PART")

// Limits for untrusted tables: UEFI requires room for 128 entries of 128 bytes, and allows more.
const (
	headerSize = 92
	maxEntries = 4096
	maxEntry   = 4096
)

var le = binary.LittleEndian

// Read reads both copies.
func Read(disk io.ReaderAt, size int64) (*Table, error) {
	for _, sector := range []int64{512, 4096} {
		if size < 3*sector {
			continue
		}
		t := &Table{Sector: sector}
		t.Primary, t.PrimaryErr = readCopy(disk, size, sector, "primary", 1)
		t.Backup, t.BackupErr = readCopy(disk, size, sector, "backup", uint64(size/sector-1))
		if errors.Is(t.PrimaryErr, ErrNone) && errors.Is(t.BackupErr, ErrNone) {
			continue
		}
		t.ProtectiveErr = checkProtective(disk)
		t.MismatchErr = t.compare()
		return t, nil
	}
	return nil, ErrNone
}

// Best returns the primary copy, or the backup if the primary is damaged.
func (t *Table) Best() *Copy {
	if t.Primary != nil {
		return t.Primary
	}
	return t.Backup
}

func readCopy(disk io.ReaderAt, size, sector int64, name string, lba uint64) (*Copy, error) {
	at := int64(lba) * sector
	h := make([]byte, sector)
	if _, err := disk.ReadAt(h, at); err != nil {
		return nil, fmt.Errorf("cannot read the header at byte %d: %w", at, err)
	}
	if !bytes.HasPrefix(h, signature) {
		return nil, fmt.Errorf("%w at byte %d", ErrNone, at)
	}
	length := le.Uint32(h[12:])
	if length < headerSize || int64(length) > sector {
		return nil, fmt.Errorf("header at byte %d: invalid header size %d", at, length)
	}
	body := bytes.Clone(h[:length])
	clear(body[16:20])
	if sum := crc32.ChecksumIEEE(body); sum != le.Uint32(h[16:]) {
		return nil, fmt.Errorf("header at byte %d: checksum mismatch: stored %08x, computed %08x", at, le.Uint32(h[16:]), sum)
	}
	if i := slices.IndexFunc(h[length:], func(b byte) bool { return b != 0 }); i >= 0 {
		return nil, fmt.Errorf("unexpected data after the header, at byte %d", at+int64(length)+int64(i))
	}
	if own := le.Uint64(h[24:]); own != lba {
		return nil, fmt.Errorf("header at byte %d: it is for sector %d", at, own)
	}
	sectors := uint64(size / sector)
	first, last, entries := le.Uint64(h[40:]), le.Uint64(h[48:]), le.Uint64(h[72:])
	count, entry := le.Uint32(h[80:]), le.Uint32(h[84:])
	if count > maxEntries || entry < 128 || entry > maxEntry || entry%8 != 0 {
		return nil, fmt.Errorf("header at byte %d: invalid table of %d entries of %d bytes", at, count, entry)
	}
	c := &Copy{
		Name: name, At: at, EntriesLen: int64(count) * int64(entry), Disk: guid(h[56:72]), other: le.Uint64(h[32:]),
	}
	if first > last || last >= sectors || entries >= sectors {
		return nil, fmt.Errorf("header at byte %d: usable sectors are %d to %d and the entries begin at sector %d, but the disk has only %d sectors: truncated?", at, first, last, entries, sectors)
	}
	c.First, c.End, c.EntriesAt = int64(first)*sector, int64(last+1)*sector, int64(entries)*sector
	c.raw = make([]byte, c.EntriesLen)
	if _, err := disk.ReadAt(c.raw, c.EntriesAt); err != nil {
		return nil, fmt.Errorf("cannot read the entries at byte %d: %w", c.EntriesAt, err)
	}
	if sum := crc32.ChecksumIEEE(c.raw); sum != le.Uint32(h[88:]) {
		return nil, fmt.Errorf("entries at byte %d: checksum mismatch: stored %08x, computed %08x", c.EntriesAt, le.Uint32(h[88:]), sum)
	}
	return c, c.parse(int(entry), sector)
}

func (c *Copy) parse(entry int, sector int64) error {
	for i := 0; (i+1)*entry <= len(c.raw); i++ {
		e := c.raw[i*entry:][:entry]
		if allZero(e[:16]) {
			continue
		}
		first, last := le.Uint64(e[32:]), le.Uint64(e[40:])
		p := Partition{Number: i + 1, Type: guid(e[:16]), UUID: guid(e[16:32]), Attributes: le.Uint64(e[48:]), Label: label(e[56:128])}
		if first > last || first < uint64(c.First/sector) || last >= uint64(c.End/sector) {
			return fmt.Errorf("partition %d: sectors %d to %d are outside of the usable ones, %d to %d", p.Number, first, last, c.First/sector, c.End/sector-1)
		}
		p.Start, p.Size = int64(first)*sector, int64(last-first+1)*sector
		for _, o := range c.Partitions {
			if p.Start < o.Start+o.Size && o.Start < p.Start+p.Size {
				return fmt.Errorf("partition %d overlaps partition %d", p.Number, o.Number)
			}
		}
		c.Partitions = append(c.Partitions, p)
	}
	return nil
}

// compare compares the copies.
func (t *Table) compare() error {
	p, b := t.Primary, t.Backup
	if p == nil || b == nil {
		return nil // reported in PrimaryErr or BackupErr
	}
	switch {
	case !bytes.Equal(p.raw, b.raw):
		i := 0
		for i < len(p.raw) && i < len(b.raw) && p.raw[i] == b.raw[i] {
			i++
		}
		return fmt.Errorf("the entries differ, first at bytes %d and %d", p.EntriesAt+int64(i), b.EntriesAt+int64(i))
	case p.Disk != b.Disk:
		return fmt.Errorf("the disk GUID is %s in the primary and %s in the backup", p.Disk, b.Disk)
	case p.First != b.First || p.End != b.End:
		return errors.New("the usable sectors differ")
	case p.other != uint64(b.At/t.Sector) || b.other != uint64(p.At/t.Sector):
		return fmt.Errorf("the headers do not refer to each other: primary to sector %d, backup to sector %d", p.other, b.other)
	}
	return nil
}

// checkProtective verifies the protective MBR, which keeps tools without GPT support off the disk: one partition of type ee from sector 1 on.
func checkProtective(disk io.ReaderAt) error {
	mbr := make([]byte, 512)
	if _, err := disk.ReadAt(mbr, 0); err != nil {
		return fmt.Errorf("cannot read the first sector: %w", err)
	}
	if mbr[510] != 0x55 || mbr[511] != 0xaa {
		return errors.New("no signature in the first sector")
	}
	e := mbr[446:462]
	switch {
	case e[4] != 0xee || le.Uint32(e[8:]) != 1:
		return fmt.Errorf("the first entry has type %02x and begins at sector %d, want ee and 1", e[4], le.Uint32(e[8:]))
	case !allZero(mbr[462:510]):
		return errors.New("unexpected second entry")
	}
	return nil
}

// MBRCode finds boot code in the first sector.
func MBRCode(disk io.ReaderAt) (int64, bool) {
	mbr := make([]byte, 440)
	if _, err := disk.ReadAt(mbr, 0); err != nil {
		return 0, false
	}
	i := slices.IndexFunc(mbr, func(b byte) bool { return b != 0 })
	return int64(i), i >= 0
}

func allZero(b []byte) bool { return !slices.ContainsFunc(b, func(c byte) bool { return c != 0 }) }

// guid formats a GUID, of which UEFI stores the first three fields in little-endian order.
func guid(b []byte) string {
	return fmt.Sprintf("%08x-%04x-%04x-%x-%x", le.Uint32(b), le.Uint16(b[4:]), le.Uint16(b[6:]), b[8:10], b[10:16])
}

func label(b []byte) string {
	var units []uint16
	for i := 0; i+1 < len(b); i += 2 {
		u := le.Uint16(b[i:])
		if u == 0 {
			break
		}
		units = append(units, u)
	}
	return string(utf16.Decode(units))
}
