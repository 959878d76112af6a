package volume

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The sectors of a volume that WriteISO writes. Each of the two trees has a descriptor and two path tables.
const (
	firstPathTable = firstDescriptor + 3
	firstDirectory = firstPathTable + 4
	// padding follows the files, because drivers of optical drives read ahead.
	padding = 16
)

// WriteISO returns an ISO 9660 volume with Joliet names and a single directory. The same input gives the same bytes.
func WriteISO(label string, files map[string][]byte) ([]byte, error) {
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		if name == "" || len(name) > 64 || name[0] == '.' || strings.HasSuffix(name, ".") ||
			strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789._-") != "" {
			return nil, fmt.Errorf("invalid file name %q: use up to 64 lower-case letters, digits, dots and dashes", name)
		}
	}
	// directory returns the root directory of a tree, given its own place and that of the first file.
	directory := func(joliet bool, self entry, next int64) []byte {
		b := slices.Concat(record(self, []byte{0}), record(self, []byte{1}))
		for i, name := range names {
			id := fmt.Appendf(nil, "F%07d.;1", i)
			if joliet {
				id = ucs2(name)
			}
			e := entry{start: next, size: int64(len(files[name]))}
			next += sectors(len(files[name]))
			r := record(e, id)
			if len(b)%sector+len(r) > sector {
				b = padded(b)
			}
			b = append(b, r...)
		}
		return padded(b)
	}
	var roots [2]entry
	firstFile := int64(firstDirectory)
	for i := range roots {
		size := len(directory(i == 1, entry{}, 0))
		roots[i] = entry{directory: true, start: firstFile, size: int64(size)}
		firstFile += sectors(size)
	}
	image := make([]byte, firstDirectory*sector)
	for i, root := range roots {
		image = append(image, directory(i == 1, root, firstFile)...)
	}
	for _, name := range names {
		image = padded(append(image, files[name]...))
	}
	if len(image) > MaxSize || len(names) >= maxEntries {
		return nil, ErrTooLarge
	}
	image = append(image, make([]byte, padding*sector)...)
	for i, root := range roots {
		describe(image, i, label, root)
	}
	copy(image[(firstDescriptor+2)*sector:], "\xff"+isoMagic+"\x01")
	return image, nil
}

// describe writes the descriptor and the path tables of tree 0, the primary tree, or of tree 1, which is Joliet's.
func describe(image []byte, tree int, label string, root entry) {
	d := image[(firstDescriptor+tree)*sector:][:sector]
	d[0] = byte(primary + tree)
	copy(d[1:], isoMagic+"\x01")
	encode := func(s string) []byte { return []byte(s) }
	if tree == 1 {
		encode = ucs2
		copy(d[88:], "%/E")
	}
	for _, field := range [][]byte{d[8:72], d[190:813]} { // identifiers, which are filled with spaces
		copy(field, bytes.Repeat(encode(" "), len(field)))
	}
	copy(d[40:72], encode(label))
	both32(d[80:], sectors(len(image)))
	both16(d[120:], 1) // volumes in the set
	both16(d[124:], 1) // the number of this volume
	both16(d[128:], sector)
	both32(d[132:], 10) // the size of a path table
	for i, order := range []binary.ByteOrder{le, binary.BigEndian} {
		at := firstPathTable + 2*tree + i
		order.PutUint32(d[140+8*i:], uint32(at))
		table := image[at*sector:]
		table[0] = 1
		order.PutUint32(table[2:], uint32(root.start))
		order.PutUint16(table[6:], 1)
	}
	copy(d[rootRecordAt:], record(root, []byte{0}))
	copy(d[813:], strings.Repeat("0000000000000000\x00", 4)) // four dates, which are not specified
	d[881] = 1
}

func record(e entry, name []byte) []byte {
	r := make([]byte, (recordHeader+len(name)+1)&^1)
	r[0] = byte(len(r))
	both32(r[2:], e.start)
	both32(r[10:], e.size)
	copy(r[18:], []byte{100, 1, 1}) // 1 January 2000
	if e.directory {
		r[25] = flagDirectory
	}
	both16(r[28:], 1)
	r[32] = byte(len(name))
	copy(r[recordHeader:], name)
	return r
}

// both16 and both32 write a number in both byte orders.
func both16(b []byte, n uint16) {
	le.PutUint16(b, n)
	binary.BigEndian.PutUint16(b[2:], n)
}

func both32(b []byte, n int64) {
	le.PutUint32(b, uint32(n))
	binary.BigEndian.PutUint32(b[4:], uint32(n))
}

func ucs2(ascii string) (b []byte) {
	for _, c := range []byte(ascii) {
		b = append(b, 0, c)
	}
	return b
}

func sectors(size int) int64 { return int64(size+sector-1) / sector }

func padded(b []byte) []byte { return append(b, make([]byte, -len(b)&(sector-1))...) }
