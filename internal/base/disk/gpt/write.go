package gpt

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"
)

// Device is a disk whose table can be changed.
type Device interface {
	io.ReaderAt
	io.WriterAt
	Sync() error
}

// SetUUIDs changes the UUIDs of partitions, by their number, in both copies of the table. It repairs a damaged backup.
//
// The primary copy is valid after a power cut at any moment, provided that the disk writes one sector atomically. That
// matters because not every firmware falls back to the backup, nor Linux by default. The entries are therefore never
// changed where the header points. They are written to the unused sectors behind their usual place, and the header is
// pointed there. Then they are written to the usual place, and the header is pointed back.
func SetUUIDs(disk Device, size int64, uuids map[int]string) error {
	t, err := Read(disk, size)
	if err != nil {
		return err
	}
	p := t.Primary
	if p == nil {
		return fmt.Errorf("the primary partition table is damaged: %w", t.PrimaryErr)
	}
	header := make([]byte, t.Sector)
	if _, err := disk.ReadAt(header, p.At); err != nil {
		return err
	}
	entries, err := p.withUUIDs(int(le.Uint32(header[84:])), uuids)
	if err != nil {
		return err
	}
	length := (p.EntriesLen + t.Sector - 1) / t.Sector * t.Sector
	usual, spare, last := 2*t.Sector, 2*t.Sector+length, int64(p.other)*t.Sector
	overlaps := func(q Partition) bool { return q.Start < spare+length }
	switch {
	case p.EntriesAt != usual && p.EntriesAt != spare || slices.ContainsFunc(p.Partitions, overlaps):
		return errors.New("the partition table has no room for a second copy of its entries")
	case p.other >= uint64(size/t.Sector) || last-length < p.End:
		return fmt.Errorf("the partition table has no room for its backup at sector %d", p.other)
	}
	type place struct{ header, other, entries int64 }
	places := []place{{last, p.At, last - length}, {p.At, last, spare}, {p.At, last, usual}}
	if p.EntriesAt == spare { // an earlier change was interrupted
		places = slices.Delete(places, 1, 2)
	}
	for _, at := range places {
		le.PutUint64(header[24:], uint64(at.header/t.Sector))
		le.PutUint64(header[32:], uint64(at.other/t.Sector))
		le.PutUint64(header[72:], uint64(at.entries/t.Sector))
		le.PutUint32(header[88:], crc32.ChecksumIEEE(entries))
		clear(header[16:20])
		le.PutUint32(header[16:], crc32.ChecksumIEEE(header[:le.Uint32(header[12:])]))
		if err := writeDurably(disk, entries, at.entries); err != nil {
			return err
		}
		if err := writeDurably(disk, header, at.header); err != nil {
			return err
		}
	}
	return writeDurably(disk, make([]byte, length), spare)
}

func writeDurably(disk Device, content []byte, at int64) error {
	if _, err := disk.WriteAt(content, at); err != nil {
		return err
	}
	return disk.Sync()
}

// withUUIDs returns the entries with new UUIDs. size is that of one entry.
func (c *Copy) withUUIDs(size int, uuids map[int]string) ([]byte, error) {
	entries := bytes.Clone(c.raw)
	for number, uuid := range uuids {
		id, err := hex.DecodeString(strings.ReplaceAll(uuid, "-", ""))
		switch {
		case !slices.ContainsFunc(c.Partitions, func(p Partition) bool { return p.Number == number }):
			return nil, fmt.Errorf("there is no partition %d", number)
		case err != nil || len(id) != 16:
			return nil, fmt.Errorf("partition %d: %q is not a UUID", number, uuid)
		}
		slices.Reverse(id[:4])
		slices.Reverse(id[4:6])
		slices.Reverse(id[6:8])
		copy(entries[(number-1)*size+16:], id)
	}
	return entries, nil
}
